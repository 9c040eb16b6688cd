//! The sentences with which every report states its view of a month and what it withholds.

use wattle_market::view::{View, Withheld};

use crate::message;

/// Stands for a figure that is withheld.
pub const WITHHELD: &str = "–";

/// Explains a view.
pub fn meaning(view: View) -> String {
    match view {
        View::Restated => message!("view.restated"),
        _ => message!("view.as-billed"),
    }
}

/// Explains why figures are withheld.
pub fn reason(withheld: Withheld) -> String {
    match withheld {
        Withheld::GreenEnergy => message!("view.green-withheld"),
        _ => message!("view.consumption-withheld"),
    }
}

/// Explains a view, and why any of its figures are withheld.
pub fn explanation(view: View, withheld: Option<Withheld>) -> String {
    match withheld {
        Some(withheld) => format!("{} {}", meaning(view), reason(withheld)),
        None => meaning(view),
    }
}

/// The CSV columns for [`codes`].
pub const COLUMNS: [&str; 2] = ["view", "withheld"];

/// The names of a view and of what is withheld, as in JSON.
pub fn codes(view: View, withheld: Option<Withheld>) -> [String; 2] {
    let view = if view == View::Restated {
        "restated"
    } else {
        "as_billed"
    };
    let withheld = withheld.map_or("", |figure| match figure {
        Withheld::GreenEnergy => "green_energy",
        _ => "consumption",
    });
    [view, withheld].map(str::to_owned)
}
