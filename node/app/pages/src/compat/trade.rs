//! The Trade page's reviews without the pool's recent prices.

use wattle_checks::price::PoolHistory;

use crate::frame::Content;
use crate::trade::{Account, Fields, form_review};

/// Turns a form's input into a page that signs it, or says why the input is invalid.
pub type Review = fn(&Account, &Fields) -> Result<Content, String>;

/// The review for the form of this name.
#[deprecated(note = "ignores the pool's recent prices; use `form_review`")]
pub fn review(form: &str) -> Option<Review> {
    Some(match form {
        "limits" => |account, fields| by_ratings("limits", account, fields),
        "schedule" => |account, fields| by_ratings("schedule", account, fields),
        "order" => |account, fields| by_ratings("order", account, fields),
        "amend" => |account, fields| by_ratings("amend", account, fields),
        "contract" => |account, fields| by_ratings("contract", account, fields),
        _ => return None,
    })
}

fn by_ratings(form: &str, account: &Account, fields: &Fields) -> Result<Content, String> {
    let review = form_review(form).expect("every released form has a review");
    review(account, fields, &PoolHistory::default())
}
