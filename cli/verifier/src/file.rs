//! The self-contained verifier page: one HTML file that users open from their own disk.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use maud::{DOCTYPE, Html, html};
use tr::tr;
use wattle_formats::hash::sha256;
use wattle_words::html::STYLE;
use wattle_words::language::{catalog, code};

/// The verifier as `cli/verifier/make` packs it.
const PROGRAM: &[u8] = include_bytes!("../verifier.wasm.gz");
const OWN_STYLE: &str = include_str!("../page/verifier.css");
const WORKER: &str = include_str!("../page/worker.js");
const SCRIPT: &str = include_str!("../page/verifier.js");

/// The page in the current language. It loads nothing and can send nothing, because its content
/// security policy allows only its own script and no connections.
pub fn file() -> String {
    let script = BASE64_STANDARD.encode(sha256(&[SCRIPT.as_bytes()]).0);
    let policy = format!(
        "default-src 'none'; script-src 'sha256-{script}' 'wasm-unsafe-eval'; worker-src blob:; \
         style-src 'unsafe-inline'"
    );
    // The WebAssembly file contains no catalog, so rewording a message does not change it.
    let messages = serde_json::json!(catalog()).to_string();
    let messages = messages.replace('<', "\\u003c").replace('/', "\\/");
    let page = html! {
        (DOCTYPE)
        html lang=(code()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy" content=(policy);
                title { (tr!("Verify a park's ledger")) }
                style { (Html::from_already_escaped([STYLE, OWN_STYLE].concat())) }
            }
            body {
                main id="main" {
                    h1 { (tr!("Verify a park's ledger")) }
                    p.soft { (tr!("Check every entry, then print the monthly verification, green energy and carbon reports. Your files stay on this computer.")) }
                    (selection())
                    section id="shown" tabindex="-1" {}
                }
                footer {
                    p { (tr!("wattle {}. Compare this file's SHA-256 with the checksum \
                         published for the release.", env!("CARGO_PKG_VERSION"))) }
                }
                script id="program" type="text/plain" { (BASE64_STANDARD.encode(PROGRAM)) }
                script id="messages" type="application/json" {
                    (Html::from_already_escaped(messages))
                }
                script id="worker" type="text/plain" { (Html::from_already_escaped_const(WORKER)) }
                script { (Html::from_already_escaped_const(SCRIPT)) }
            }
        }
    };
    page.into_string()
}

/// The file pickers and the progress of the verification.
fn selection() -> Html {
    html! { div.card {
        div.pickers {
            div data-field="zip" {
                label for="zip" { "1. " (tr!("Export (ZIP file)")) }
                input id="zip" type="file" accept=".zip,application/zip";
                details {
                    summary { (tr!("Use a directory instead")) }
                    input id="export" type="file" webkitdirectory aria-label=(tr!("Export directory"));
                }
            }
            div data-field="policy" {
                label for="policy" { "2. " (tr!("Your policy file")) }
                input id="policy" type="file";
                p.soft { (tr!("Use your own copy, never one that came with the export.")) }
                details {
                    summary { (tr!("Change the limit on resale prices")) }
                    label for="markup" { (tr!("Markup on the utility's average price, %")) }
                    input id="markup" type="number" min="0" max="100" step="0.01"
                        value="10" required;
                    label {
                        input id="weighted" type="checkbox" checked;
                        " " (tr!("Allow for each tenant's time of use and demand"))
                    }
                }
            }
            div data-field="earlier" {
                label for="earlier" { "3. " (tr!("Your earlier export (optional)")) }
                input id="earlier" type="file";
                p.soft { (tr!("This browser remembers what it has verified. Add an export that you verified elsewhere, as its ZIP file or its checkpoint.")) }
            }
        }
        div.actions {
            button id="start" disabled { (tr!("Verify")) }
            p.soft id="chosen" role="status"
                data-export=(tr!("Export: {0} ({1} files)."))
                data-zip=(tr!("Export: {0} ({1} MB)."))
                data-policy=(tr!("Policy: {0}."))
                data-earlier=(tr!("Earlier export: {0}."))
                data-failed=(tr!("No verdict: {0}"))
                data-busy=(tr!("Preparing the report…"))
                data-inside=(tr!("this policy file is part of the export. Choose your own copy, or move it out of the export directory if you put it there."))
                data-drop=(tr!("Those items could not be read. Drop one item at a time on its field, or use the buttons above.")) {}
        }
        p id="work" hidden {
            progress id="bar" max="1000" value="0"
                data-left=(tr!("about {} s left")) aria-label=(tr!("Progress")) {}
            " " span id="left" {} " " button.plain id="stop" { (tr!("Stop")) }
        }
    } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verifier_page_has_no_external_resources_or_stray_script_end_tags() {
        let page = file();
        assert_eq!(page.matches("</script>").count(), 4);
        for outside in ["http://", "https://", "src=\"", "@import", "url("] {
            assert!(!page.contains(outside), "{outside}");
        }
    }
}
