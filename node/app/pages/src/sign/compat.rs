//! Deprecated items.

use wattle_formats::event::Action;

use super::Sign;

impl Sign {
    /// The browser opens the address `then` once every action is accepted.
    #[deprecated(since = "0.4.0", note = "use `Sign::of`, which takes a reviewed plan")]
    pub fn new(actions: &[Action], label: String, then: &str) -> Sign {
        Sign::encoding(actions, label, then)
    }
}
