//! The pages that a node serves: HTML from what its API answers.
//!
//! Each page is a function of its data. Names and texts from elsewhere are escaped by the templates
//! (maud), charts are SVG, and everything can be read without a script.
//!
//! # Layout
//! - `frame`: navigation; `ui`: components; `plot`: charts; `flow`: the flow diagram
//! - `park`: what everybody may see; `market`: its auctions and prices
//! - `tenant`: Home, Energy and Bills; `explained`: one interval with its readings
//! - `saved`: battery savings; `efficiency`: findings, alerts and verified savings
//! - `trade`: automatic trading, orders and contracts; `sign`: forms that a browser key signs
//! - `invitations`, `join`, `devices`: enrolling and revoking browser keys
//! - `notice`: sign-in and error pages; `regulator`: how to verify
//! - `office`: the billing office's checklist, uploads, forms and lists
//! - `assets`: style, script and icon
//!
//! # What this package does not do
//! It asks no node, serves nothing and knows no session: `wattle-node` does.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod alerts;
mod asset;
pub mod assets;
pub mod devices;
pub mod dispute;
mod doubts;
pub mod efficiency;
pub mod explained;
pub mod flow;
pub mod frame;
pub mod invitations;
pub mod join;
pub mod market;
pub mod notice;
mod observed;
pub mod office;
pub mod park;
pub mod plot;
pub mod regulator;
pub mod saved;
pub mod sign;
pub mod tenant;
pub mod ticket;
pub mod trade;
pub(crate) mod ui;
mod zero_carbon;

pub use maud::Html;
pub use wattle_words::language::Language;

/// Lets the texts of pages be translated. To be called once, before the first page.
pub fn enable_translation() {
    wattle_words::enable_translation();
    wattle_reports::enable_translation();
    wattle_efficiency::enable_translation();
    wattle_office::enable_translation();
    wattle_client::set_translator(wattle_words::language::CatalogTranslator);
    tr::set_translator!(wattle_words::language::CatalogTranslator);
}
