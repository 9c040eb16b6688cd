//! Commands and pages only parse, show and sign, and the CLI's modules depend one way.

use super::{Source, none, program, root, sources};
use regex::Regex;
use std::collections::{BTreeMap, BTreeSet};

/// The actions that only `wattle_office::plan` builds.
const PLANNED: &str = "SubmitReadings|SubmitBillingReads|SubmitEnergy|CorrectReading|\
    ReviseReadings|SetDemand|Deposit|Withdraw|ReversePayment|MoveResidue|RecordUtilityBill|\
    ReverseUtilityBill|SetGridLines|SetTariff|SetCalendarTariff|SetTerms|SetMonthClose|\
    PlaceOrders|PlaceOrdersWith|PlaceImmediate|PlaceBundle|ChangeOrders|CancelOrders|CancelAll|\
    OfferSupply|AcceptSupply|EndSupply|IssueNote|CountersignNotes|CancelNote|ApproveMonth|\
    WithdrawApproval|Dispute";

/// A file without its comments and its tests.
fn code(source: &Source) -> String {
    let lines = source
        .text
        .split("#[cfg(test)]\nmod tests {")
        .next()
        .unwrap()
        .lines();
    lines
        .filter(|line| !line.trim_start().starts_with("//"))
        .collect::<Vec<_>>()
        .join("\n")
}

/// The planned actions that some code constructs. Patterns only read an action.
fn constructed(code: &str) -> Vec<String> {
    let mention = Regex::new(&format!(r"\bAction::({PLANNED})\b")).unwrap();
    let pattern =
        Regex::new(r"^\s*(\{[^{}]*\.\.\s*\}|\(_\)|(\{[^{}]*\}|\(\w+\))\s*(=>|if\b|\|))").unwrap();
    let mentions = mention
        .find_iter(code)
        .filter(|it| !pattern.is_match(&code[it.end()..]));
    mentions.map(|it| it.as_str().to_owned()).collect()
}

#[test]
fn only_planners_construct_their_actions() {
    let sample = "Action::Deposit { .. } | Action::CancelOrders(all) => Action::Withdraw { id }, \
        Action::PlaceOrders(items), Action::RotateKey { key }";
    assert_eq!(
        constructed(sample),
        ["Action::Withdraw", "Action::PlaceOrders"]
    );
    let (sources, mut offenses) = (sources(&root()), Vec::new());
    for source in program(
        &sources,
        &["cli/src/", "node/pages/src/", "node/src/api/pages/"],
    ) {
        offenses.extend(
            constructed(&code(source))
                .iter()
                .map(|it| format!("{}: {it}", source.path)),
        );
    }
    none(
        "ask a planner in node/office/src/plan for this action",
        offenses,
    );
}

/// The command groups and client modules that some code names, such as `client/park`.
fn imports(code: &str) -> BTreeSet<String> {
    let start =
        Regex::new(r"crate::(client|tenant|office|operator|regulator)::(\w+|\{[^;]*)").unwrap();
    let nested = Regex::new(r"::\{[^{}]*\}|(::\w+)+").unwrap();
    let mut all = BTreeSet::new();
    for found in start.captures_iter(code) {
        let names = nested.replace_all(&found[2], "");
        let names = names
            .split(['{', '}', ','])
            .map(str::trim)
            .filter(|it| !it.is_empty());
        all.extend(names.map(|name| format!("{}/{name}", &found[1])));
    }
    all
}

#[test]
fn command_groups_import_only_the_client_layer_which_has_no_cycles() {
    let sample =
        imports("use crate::client::{park::{Park, Key}, review}; crate::office::months::run()");
    assert_eq!(
        Vec::from_iter(sample),
        ["client/park", "client/review", "office/months"]
    );
    let (sources, mut offenses) = (sources(&root()), Vec::new());
    let mut graph = BTreeMap::<String, BTreeSet<String>>::new();
    let layers =
        ["client", "tenant", "office", "operator", "regulator"].map(|it| format!("cli/src/{it}/"));
    let layers = layers.each_ref().map(String::as_str);
    for source in program(&sources, &layers) {
        let parts: Vec<_> = source
            .path
            .trim_end_matches(".rs")
            .split('/')
            .skip(2)
            .collect();
        let (own, code) = (parts[..2].join("/"), code(source));
        if code.contains(&"super::".repeat(parts.len() - 1)) || code.contains("crate::command_line")
        {
            offenses.push(format!("{} reaches outside its module", source.path));
        }
        let others = imports(&code).into_iter().filter(|it| *it != own);
        graph.entry(own.clone()).or_default().extend(others);
    }
    for (own, others) in &graph {
        let groups = others.iter().filter(|it| !it.starts_with("client/"));
        offenses.extend(groups.map(|it| format!("{own} imports {it}")));
    }
    // Removing the modules without remaining imports leaves only cycles and their users.
    while let Some(leaf) = graph
        .iter()
        .find(|(_, it)| it.iter().all(|it| !graph.contains_key(it)))
        .map(|it| it.0.clone())
    {
        graph.remove(&leaf);
    }
    offenses.extend(graph.keys().map(|own| format!("{own} depends on a cycle")));
    none(
        "move what is shared to a lower module in cli/src/client",
        offenses,
    );
}
