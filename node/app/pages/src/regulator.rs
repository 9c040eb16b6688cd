//! Instructions for verifying the ledger without trusting any node, including this one.

use maud::html;
use tr::tr;
use wattle_client::api::Status;
use wattle_words::{moment, shown};

use crate::frame::Content;

/// The page.
pub fn regulator(status: &Status) -> Content {
    let offset = status.utc_offset_minutes;
    let body = html! {
        h1 { (tr!("Verify the ledger")) }
        section.card {
            h2 { (tr!("In a browser")) }
            ol.checklist {
                li {
                    div {
                        b { (tr!("Download the ledger")) }
                        p.soft { (tr!("You must be signed in as the regulator or the park office.")) }
                    }
                    a.button href="/export.zip" { (tr!("Download ZIP")) }
                }
                li { div {
                    b { (tr!("Download wattle-verifier from the project's releases")) }
                    p.soft { (tr!("Get the verifier from a source independent of the park you are auditing. This \
                         page does not provide one, because a node could alter its results.")) }
                } }
                li { div {
                    b { (tr!("Open it, and choose the ZIP file and your trust policy")) }
                    p.soft { (tr!("It works offline and prints each month's verification, green energy and carbon reports.")) }
                } }
            }
        }
        section.card {
            h2 { (tr!("On the command line")) }
            p.soft { (tr!("Recommended for daily checks and for ledgers larger than 1 GB. Later runs transfer and verify only new entries.")) }
            p { code { "wattle help export" } }
            p { code { "wattle help verify" } }
        }
        section {
            h2 { (tr!("Ledger status reported by this node")) }
            dl {
                dt { (tr!("Ledger")) } dd { code { (status.origin) } }
                dt { (tr!("Entries")) } dd { (shown::grouped(status.tree_size.into())) }
                dt { (tr!("Ledger root hash")) } dd { code { (status.root) } }
                @if let Some(sealed) = &status.sealed {
                    dt { (tr!("Sealed")) }
                    dd {
                        (tr!(
                            "{0} entries, {1}",
                            shown::grouped(sealed.size.into()),
                            moment::minute_text(sealed.time_ms, offset)
                        )) " " a href="/checkpoint" { (tr!("signed checkpoint")) }
                    }
                }
            }
        }
    };
    Content {
        title: tr!("Verify the ledger"),
        body,
    }
}
