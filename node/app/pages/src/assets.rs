//! What pages load, all of it from their own node.

pub use crate::asset::Asset;

/// The style of all pages.
pub const STYLE: Asset = Asset {
    name: "style.css",
    media: "text/css; charset=utf-8",
    text: include_str!("../assets/style.css"),
};

/// The style of navigation, buttons and forms.
pub(crate) const CONTROL_STYLE: Asset = Asset {
    name: "controls.css",
    media: STYLE.media,
    text: include_str!("../assets/controls.css"),
};

/// The style of charts and the flow diagram.
pub const CHART_STYLE: Asset = Asset {
    name: "charts.css",
    media: STYLE.media,
    text: include_str!("../assets/charts.css"),
};

/// The style of the Home, Energy and Bills pages.
pub(crate) const TENANT_STYLE: Asset = Asset {
    name: "tenant.css",
    media: STYLE.media,
    text: include_str!("../assets/tenant.css"),
};

/// The style of the join, invitation and Trade pages.
pub const FORMS: Asset = Asset {
    name: "forms.css",
    media: STYLE.media,
    text: include_str!("../assets/forms.css"),
};

/// Issuing and accepting invitations.
pub(crate) const JOIN: Asset = Asset {
    name: "join.js",
    media: SCRIPT.media,
    text: include_str!("../assets/join.js"),
};

/// Chart tooltips, menus and printing.
pub(crate) const UI_SCRIPT: Asset = Asset {
    name: "ui.js",
    media: SCRIPT.media,
    text: include_str!("../assets/ui.js"),
};

/// The script for live figures, keys and signatures.
pub(crate) const SCRIPT: Asset = Asset {
    name: "page.js",
    media: "text/javascript; charset=utf-8",
    text: include_str!("../assets/page.js"),
};

/// The layout of the park page.
pub(crate) const PARK_STYLE: Asset = Asset {
    name: "park.css",
    media: STYLE.media,
    text: include_str!("../assets/park.css"),
};

/// Refreshes the park page of a signed-in user.
pub(crate) const PARK_SCRIPT: Asset = Asset {
    name: "park.js",
    media: SCRIPT.media,
    text: include_str!("../assets/park.js"),
};

/// The favicon.
pub(crate) const ICON: Asset = Asset {
    name: "icon.svg",
    media: "image/svg+xml",
    text: include_str!("../assets/icon.svg"),
};

/// Calls [`SIGNER_MODULE`] inside the [`signer_frame`].
const SIGNER: Asset = Asset {
    name: "signer.js",
    media: SCRIPT.media,
    text: include_str!("../assets/signer.js"),
};

/// The name and bytes of Ed25519 as WebAssembly, which `cli/verifier/make` builds.
pub(crate) const SIGNER_MODULE: (&str, &[u8]) =
    ("signer.wasm", include_bytes!("../assets/signer.wasm"));

/// The hidden frame in which a browser without WebCrypto's Ed25519 signs.
pub fn signer_frame() -> String {
    let (name, module) = SIGNER_MODULE;
    let version = wattle_formats::hash::sha256(&[module]).to_string();
    let module = format!("/pages/{name}?v={}", &version[..8]);
    let frame =
        maud::html! { (maud::DOCTYPE) script src=(SIGNER.address()) data-module=(module) {} };
    frame.into_string()
}

/// An asset's media type and content by its name.
pub fn find(name: &str) -> Option<(&'static str, &'static [u8])> {
    let text = ALL
        .iter()
        .chain([&SIGNER, &crate::office::round::SCRIPT])
        .find(|asset| asset.name == name);
    let module = (name == SIGNER_MODULE.0).then_some(("application/wasm", SIGNER_MODULE.1));
    text.map(|asset| (asset.media, asset.text.as_bytes()))
        .or(module)
}

/// Every asset that pages load directly.
pub const ALL: [Asset; 13] = [
    crate::office::STYLE,
    crate::office::SCRIPT,
    STYLE,
    CONTROL_STYLE,
    CHART_STYLE,
    PARK_STYLE,
    PARK_SCRIPT,
    TENANT_STYLE,
    FORMS,
    JOIN,
    UI_SCRIPT,
    SCRIPT,
    ICON,
];
