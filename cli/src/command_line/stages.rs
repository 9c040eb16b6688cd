//! Which commands say how far what they show is committed and sealed: every one of them, with the
//! reason where it has nothing to say. A command that is not in the table fails the test.

use std::fs;
use std::path::Path;

use clap::CommandFactory as _;
use wattle_ordered::Map;

use super::Args;

/// How a command says it.
enum Told {
    /// In a line or column made in this file, of what a node answered.
    Answer(&'static str),
    /// With the outcome of the event that it signs, in this file.
    Outcome(&'static str),
    /// An export that verifies is sealed; this file says whether it was verified.
    Export(&'static str),
    /// Not at all, for this reason.
    Not(&'static str),
}

use Told::{Answer, Export, Not, Outcome};

const NO_LEDGER: &str = "it makes or shows files and keys, and no entry of a log";

const JUDGES: &str =
    "its claims are about a checkpoint, and say themselves whether a quorum signed";

#[rustfmt::skip]
const TABLE: &[(&str, Told)] = &[
    ("login", Not(NO_LEDGER)),
    ("commands", Not(NO_LEDGER)),
    ("status", Not("it is a summary that refers to the detailed commands")),
    ("buy", Outcome("tenant/order")),
    ("sell", Outcome("tenant/order")),
    ("orders", Answer("tenant/order")),
    ("cancel", Outcome("tenant/order")),
    ("usage", Not("it is the same command as days")),
    ("bill", Not("it is the same command as invoice")),
    ("verify", Not(JUDGES)),
    ("pool show", Answer("tenant/pool/show")),
    ("park init", Not(NO_LEDGER)),
    ("park list", Answer("operator/park/list")),
    ("agent backtest", Not("it reads a file of readings, and no log")),
    ("agent plan", Answer("tenant/agent/plan")),
    ("agent run", Not("it writes advice down; wattle agent report says how far that is sealed")),
    ("agent report", Answer("tenant/agent/report")),
    ("efficiency report", Answer("tenant/efficiency")),
    ("efficiency record", Not("its records are outside the ledger")),
    ("open", Not("it opens pages, which say it themselves")),
    ("invite", Outcome("office/invite")),
    ("doctor", Not("it looks for mistakes, of which a log that is not sealed is one")),
    ("node init", Not(NO_LEDGER)),
    ("node status", Not("entries and sealed entries are columns of it, by node")),
    ("node confirm-time", Not("nodes keep the confirmation outside the ledger")),
    ("node request", Not(NO_LEDGER)),
    ("node certificate", Not(NO_LEDGER)),
    ("node register", Outcome("operator/node/members")),
    ("node promote", Outcome("operator/node/members")),
    ("node demote", Outcome("operator/node/members")),
    ("node remove", Outcome("operator/node/members")),
    ("node finish-upgrade", Outcome("operator/node/members")),
    ("backup", Not("it reports how many entries it saved, and how many are sealed")),
    ("recovery status", Not("it lists restores, which wattle verify checks")),
    ("recovery key", Outcome("operator/recovery")),
    ("recovery replace", Outcome("operator/recovery")),
    ("recovery plan", Not(JUDGES)),
    ("recovery sign", Not(NO_LEDGER)),
    ("recovery submit", Outcome("operator/recovery")),
    ("recovery payout", Outcome("operator/recovery")),
    ("recovery finish", Outcome("operator/recovery")),
    ("witness recover", Not(JUDGES)),
    ("registrar start", Outcome("operator/registrar/start")),
    ("registrar import", Outcome("operator/registrar/import")),
    ("registrar participant", Outcome("operator/registrar")),
    ("registrar point", Outcome("operator/registrar")),
    ("registrar meter", Outcome("operator/registrar")),
    ("registrar key add", Outcome("operator/registrar")),
    ("registrar key revoke", Outcome("operator/registrar")),
    ("registrar key lift-freeze", Outcome("operator/registrar")),
    ("registrar tariff set", Outcome("operator/registrar")),
    ("registrar calendar", Outcome("operator/registrar")),
    ("registrar terms set", Outcome("operator/registrar")),
    ("registrar spot set", Outcome("operator/registrar")),
    ("registrar spot end", Outcome("operator/registrar")),
    ("registrar spot prices", Outcome("operator/registrar")),
    ("registrar factor set", Outcome("operator/registrar")),
    ("registrar rules activate", Outcome("operator/registrar")),
    ("registrar reading correct", Outcome("operator/registrar")),
    ("registrar reading excuse", Outcome("operator/registrar")),
    ("registrar meter-reset", Outcome("operator/registrar")),
    ("registrar meter-replace", Outcome("operator/registrar")),
    ("registrar meter-ratio", Outcome("operator/registrar")),
    ("registrar meter-assign", Outcome("operator/registrar")),
    ("registrar point-end", Outcome("operator/registrar")),
    ("registrar boundary add", Outcome("operator/registrar")),
    ("registrar month-close set", Outcome("operator/registrar")),
    ("registrar capacity set", Outcome("operator/registrar")),
    ("registrar capacity end", Outcome("operator/registrar")),
    ("registrar capacity contract", Outcome("operator/registrar")),
    ("registrar grid set", Outcome("operator/registrar")),
    ("registrar grid end", Outcome("operator/registrar")),
    ("registrar green set", Outcome("operator/registrar")),
    ("registrar green declare", Outcome("operator/registrar")),
    ("registrar affiliates set", Outcome("operator/registrar")),
    ("registrar market halt", Outcome("operator/registrar")),
    ("registrar market resume", Outcome("operator/registrar")),
    ("registrar market bounds", Outcome("operator/registrar")),
    ("registrar market mode", Outcome("operator/registrar")),
    ("registrar certificate policy", Outcome("operator/registrar")),
    ("registrar certificate withdraw", Outcome("operator/registrar")),
    ("registrar certificate link", Outcome("operator/registrar")),
    ("registrar follow", Outcome("operator/registrar")),
    ("billing bills", Answer("office/billing/documents/files")),
    ("billing vouchers", Answer("office/billing/documents/files")),
    ("billing bank", Outcome("office/billing/documents/bank")),
    ("billing payment list", Answer("office/billing/documents/payments")),
    ("billing payment correct", Outcome("office/billing/documents/payments")),
    ("billing payment reverse", Outcome("office/billing/documents/payments")),
    ("billing receivables", Answer("../../node/reports/src/receivables")),
    ("treasurer deposit", Outcome("office/treasurer")),
    ("treasurer withdraw", Outcome("office/treasurer")),
    ("treasurer credit", Outcome("office/treasurer")),
    ("treasurer bill record", Outcome("office/treasurer")),
    ("treasurer bill lines", Outcome("office/treasurer")),
    ("treasurer bill reverse", Outcome("office/treasurer")),
    ("treasurer residue pay", Outcome("office/treasurer")),
    ("treasurer residue collect", Outcome("office/treasurer")),
    ("treasurer default declare", Outcome("office/treasurer")),
    ("treasurer default clear", Outcome("office/treasurer")),
    ("key new", Not(NO_LEDGER)),
    ("key show", Not(NO_LEDGER)),
    ("key rotate", Outcome("tenant/key")),
    ("order place", Outcome("tenant/order")),
    ("order cancel", Outcome("tenant/order")),
    ("order change", Outcome("tenant/order/change")),
    ("order cancel-all", Outcome("tenant/order/change")),
    ("order list", Answer("tenant/order")),
    ("bundle place", Outcome("tenant/bundle")),
    ("bundle list", Answer("tenant/bundle")),
    ("bundle cancel", Outcome("tenant/bundle")),
    ("browser-key list", Answer("office/browser_keys")),
    ("browser-key revoke", Outcome("office/browser_keys")),
    ("treasurer deposits list", Answer("office/treasurer/deposits")),
    ("treasurer deposits confirm", Outcome("office/treasurer/deposits")),
    ("treasurer deposits reverse", Outcome("office/treasurer/deposits")),
    ("registrar identifier list", Answer("operator/registrar/identifiers")),
    ("registrar identifier set", Outcome("operator/registrar/identifiers")),
    ("registrar identifier end", Outcome("operator/registrar/identifiers")),
    ("delegate add", Outcome("tenant/delegate")),
    ("delegate list", Answer("tenant/delegate")),
    ("delegate revoke", Outcome("tenant/delegate")),
    ("meter", Not("it tries devices, and the gateway's program signs what they show")),
    ("reading submit", Outcome("office/metering/typed_reading")),
    ("reading import", Outcome("office/metering/reading/import")),
    ("reading watch", Outcome("office/metering/reading/import")),
    ("billing status", Answer("office/billing")),
    ("billing corrections", Answer("office/billing")),
    ("billing draft", Answer("../../node/reports/src/draft")),
    ("billing closing", Answer("../../node/reports/src/closing")),
    ("billing approve", Outcome("office/billing/draft")),
    ("billing withdraw", Outcome("office/billing/draft")),
    ("billing dispute", Outcome("office/billing")),
    ("billing terms", Outcome("office/billing/terms")),
    ("billing correct ratio", Outcome("office/billing/note")),
    ("billing correct tariff", Outcome("office/billing/note")),
    ("billing correct demand-price", Outcome("office/billing/note")),
    ("billing correct readings", Outcome("office/billing/note")),
    ("billing correct utility-bill", Outcome("office/billing/note")),
    ("billing note issue", Outcome("office/billing/note")),
    ("billing note reverse", Outcome("office/billing/note")),
    ("billing note countersign", Outcome("office/billing/note")),
    ("billing note cancel", Outcome("office/billing/note")),
    ("billing note list", Answer("office/billing/note")),
    ("billing contract offer", Outcome("office/billing/contract")),
    ("billing contract accept", Outcome("office/billing/contract")),
    ("billing contract end", Outcome("office/billing/contract")),
    ("billing contract list", Answer("office/billing/contract")),
    ("metering install", Outcome("office/metering")),
    ("metering amend", Outcome("office/metering")),
    ("metering read", Outcome("office/metering/typed_reading")),
    ("metering demand", Outcome("office/metering")),
    ("metering revise", Outcome("client/review")),
    ("metering list", Not("it shows settings, which wattle park list dates")),
    ("metering corrections", Not("it is an excerpt of wattle billing corrections")),
    ("metering losses", Not("it is an estimate, which wattle billing draft dates")),
    ("book", Answer("tenant/market/book")),
    ("trades", Answer("tenant/market/trades")),
    ("statement", Answer("../../node/reports/src/statement/document")),
    ("statement explain", Export("tenant/statement/explain")),
    ("days", Answer("../../node/reports/src/daily")),
    ("invoice", Answer("../../node/reports/src/invoice/document")),
    ("months", Answer("office/months")),
    ("balance", Answer("tenant/account/balance")),
    ("pool set", Outcome("tenant/pool/set")),
    ("pool schedule", Outcome("tenant/pool/schedule")),
    ("certificate list", Answer("tenant/certificate")),
    ("certificate show", Answer("tenant/certificate")),
    ("certificate transfer", Outcome("tenant/certificate")),
    ("certificate cancel", Outcome("tenant/certificate")),
    ("certificate match", Export("tenant/certificate/reports")),
    ("certificate deliveries", Export("tenant/certificate/reports")),
    ("carbon report", Export("regulator/carbon")),
    ("carbon green", Export("regulator/carbon/green")),
    ("carbon own", Answer("regulator/carbon/green/own")),
    ("carbon declare", Outcome("regulator/carbon")),
    ("prices", Answer("tenant/market/prices")),
    ("price-index", Answer("tenant/market/price_index")),
    ("log export", Not("it copies a sealed checkpoint and says that nothing is verified yet")),
    ("log verify", Not(JUDGES)),
    ("log verifier", Not(NO_LEDGER)),
    ("log compare", Not(JUDGES)),
    ("log view", Export("regulator/log/view")),
    ("log tables", Export("regulator/log/tables")),
    ("log cut", Not(JUDGES)),
    ("log policy", Not(NO_LEDGER)),
    ("log next-policy", Not(JUDGES)),
    ("what-if", Export("regulator/what_if")),
    ("receipt list", Not("a receipt is a promise, which holds until a seal")),
    ("receipt fetch", Not("a receipt is a promise, which holds until a seal")),
    ("receipt prove", Not("it proves that the entry is sealed, or says that it is only committed")),
    ("receipt verify", Not(JUDGES)),
    ("evidence list", Answer("regulator/evidence")),
    ("evidence give", Not("a node keeps the file; that it is recorded is what the list says")),
    ("evidence extract", Not("a file of two signatures, which proves without any log")),
    ("evidence fetch", Not("files of two signatures, which prove without any log")),
    ("evidence verify", Not("files of two signatures, which prove without any log")),
    ("surveillance", Export("regulator/surveillance")),
    ("region sync", Not(JUDGES)),
    ("region status", Not(JUDGES)),
    ("region claims", Not(JUDGES)),
    ("region publish", Not(JUDGES)),
    ("region resolve", Not(JUDGES)),
    ("region extract", Not(JUDGES)),
    ("witness init", Not(NO_LEDGER)),
    ("witness run", Not(NO_LEDGER)),
    ("witness status", Not("a witness cosigns what is sealed only")),
    ("witness fetch", Not("a witness cosigns what is sealed only")),
    ("checkpoint list", Answer("regulator/checkpoint")),
    ("checkpoint record", Outcome("regulator/checkpoint")),
    ("outbox list", Not("what waits there has no outcome, which is what it says")),
    ("outbox resend", Outcome("tenant/outbox")),
];

/// Commands that can be run as they stand: those without commands of their own, and those that do
/// not need one of them.
fn visit(command: &clap::Command, path: &str, found: &mut Vec<String>) {
    let inner = command.get_subcommands().collect::<Vec<_>>();
    let is_run = inner.is_empty() || !command.is_subcommand_required_set();
    if is_run && !path.is_empty() {
        found.push(path.to_owned());
    }
    for one in inner {
        let path = format!("{path} {}", one.get_name());
        visit(one, path.trim_start(), found);
    }
}

#[test]
fn every_command_says_what_holds_or_why_it_does_not() {
    let mut commands = Vec::new();
    visit(&Args::command(), "", &mut commands);
    let table: Map<&str, &Told> = TABLE.iter().map(|(name, told)| (*name, told)).collect();
    assert_eq!(table.len(), TABLE.len(), "a command is there twice");
    for command in &commands {
        let known = table.contains_key(command.as_str());
        assert!(
            known,
            "say in this table how `wattle {command}` tells committed, sealed and final apart"
        );
    }
    assert_eq!(
        commands.len(),
        TABLE.len(),
        "a command of the table is gone"
    );
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    for (command, told) in TABLE {
        let (file, any): (&str, &[&str]) = match told {
            Answer(file) => (file, &["extent_text("]),
            Outcome(file) => (
                file,
                &[
                    ".print(output)",
                    "staged_text()",
                    "outcome_stage",
                    "review::submit(",
                ],
            ),
            Export(file) => (
                file,
                &["export::worth(", "export.basis(", "all sealed, root"],
            ),
            Not(reason) => {
                assert!(reason.len() > 20, "{command}: {reason}");
                continue;
            }
        };
        // Invoices say it of each of their entries.
        let any = if *command == "invoice" {
            &[".stage("]
        } else {
            any
        };
        let source = fs::read_to_string(folder.join(format!("{file}.rs"))).unwrap();
        let source = source.split("#[cfg(test)]").next().unwrap_or_default();
        assert!(
            any.iter().any(|word| source.contains(word)),
            "`wattle {command}` does not say what holds: {file}.rs has none of {any:?}"
        );
    }
}
