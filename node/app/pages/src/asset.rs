//! A file that pages load.

use wattle_formats::hash::sha256;

/// A file that pages load.
#[derive(Debug, Clone, Copy)]
pub struct Asset {
    /// Its name below `/pages/`.
    pub name: &'static str,
    /// Its media type.
    pub media: &'static str,
    /// Its content.
    pub text: &'static str,
}

impl Asset {
    /// Its address, which changes with its content, so that a browser may keep it.
    pub fn address(&self) -> String {
        let hash = sha256(&[self.text.as_bytes()]).to_string();
        format!("/pages/{}?v={}", self.name, &hash[..8])
    }
}
