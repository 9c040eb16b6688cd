//! The verdict on a piece of evidence, as text and JSON.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_formats::evidence::{Contradiction, Head, Signer, Verdict};
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{NodeId, Role};
use wattle_ordered::Map;
use wattle_reports::labels::role_name;
use wattle_words::language::translated;
use wattle_words::terminal::line;
use wattle_words::text::printable;

/// A verdict prepared for output.
#[derive(Debug, Serialize)]
pub(super) struct VerdictReport {
    evidence: Hash,
    park: Hash,
    origin: String,
    /// Whether a policy named the park's log.
    pinned: bool,
    #[serde(flatten)]
    what: Conflict,
}

#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Conflict {
    Events {
        convicted: PublicKey,
        role: Option<Role>,
        sequence: u64,
        events: Vec<EventSummary>,
    },
    Heads {
        first: HeadSummary,
        second: HeadSummary,
        /// The root that the larger log has at the smaller size.
        prefix: Option<Hash>,
        convicted: Vec<SignerSummary>,
    },
}

#[derive(Debug, Serialize)]
struct EventSummary {
    event: Hash,
    action: &'static str,
}

#[derive(Debug, Serialize)]
struct HeadSummary {
    size: u64,
    root: Hash,
    sealed: bool,
    signers: Vec<SignerSummary>,
    unknown_lines: usize,
}

#[derive(Debug, Serialize)]
struct SignerSummary {
    node: Option<NodeId>,
    name: String,
    keys: Vec<&'static str>,
}

impl VerdictReport {
    pub(super) fn of(evidence: Hash, verdict: &Verdict) -> VerdictReport {
        let what = match &verdict.contradiction {
            Contradiction::Events {
                key,
                role,
                sequence,
                events,
            } => Conflict::Events {
                convicted: *key,
                role: *role,
                sequence: *sequence,
                events: events
                    .iter()
                    .map(|(event, action)| EventSummary {
                        event: *event,
                        action,
                    })
                    .collect(),
            },
            Contradiction::Heads {
                first,
                second,
                prefix,
                convicted,
            } => Conflict::Heads {
                first: head(first),
                second: head(second),
                prefix: *prefix,
                convicted: signers(convicted),
            },
        };
        VerdictReport {
            evidence,
            park: verdict.park,
            origin: verdict.origin.clone(),
            pinned: verdict.is_pinned,
            what,
        }
    }

    pub(super) fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        match &self.what {
            Conflict::Events {
                convicted,
                role,
                sequence,
                events,
            } => {
                let role = role.map_or_else(
                    || tr!("owner not stated in the file"),
                    |role| tr!("registered as {role}", role = role_name(role)),
                );
                line(
                    writer,
                    &tr!(
                        "PROVED: key {convicted} ({role})\nsigned two events with the same \
                         sequence number {sequence}:",
                        convicted,
                        role,
                        sequence
                    ),
                )?;
                for event in events {
                    writeln!(writer, "  {}  {}", event.event, event.action)?;
                }
            }
            Conflict::Heads {
                first,
                second,
                prefix,
                convicted,
            } => {
                line(
                    writer,
                    &tr!("PROVED: two conflicting checkpoints were signed for this ledger:"),
                )?;
                for head in [first, second] {
                    write_head(writer, head)?;
                }
                if let Some(prefix) = prefix {
                    let small = first.size;
                    let large = second.size;
                    line(
                        writer,
                        &tr!(
                            "In the ledger of {large} entries, the first {small} have root hash \
                             {prefix}.",
                            large,
                            small,
                            prefix
                        ),
                    )?;
                }
                write_convicted(writer, convicted, first.sealed && second.sealed)?;
            }
        }
        line(
            writer,
            &tr!("ledger {0}\npark {1}", printable(&self.origin), self.park),
        )?;
        self.write_limits(writer)
    }

    fn write_limits(&self, writer: &mut dyn Write) -> io::Result<()> {
        if !self.pinned {
            line(
                writer,
                &tr!(
                    "The park ID comes from the file itself. Compare it with an ID that you \
                     trust, or specify --policy."
                ),
            )?;
        }
        let open = match &self.what {
            Conflict::Events { .. } => {
                tr!(
                    "who used the key (it may have been copied or shared by two clients), when \
                     they signed, and which event is in the ledger"
                )
            }
            Conflict::Heads { convicted, .. } if convicted.is_empty() => {
                tr!(
                    "which checkpoint is genuine. No key signed both, so this file alone does \
                     not show who is responsible. Compare it with a verified export"
                )
            }
            Conflict::Heads { .. } => {
                tr!(
                    "which checkpoint is genuine, whether the keys were stolen, and whether \
                     those who signed only one knew of the conflict"
                )
            }
        };
        line(writer, &tr!("Not proved: {open}.", open))
    }
}

fn write_head(writer: &mut dyn Write, head: &HeadSummary) -> io::Result<()> {
    let seal = if head.sealed {
        tr!("sealed")
    } else {
        tr!("no quorum")
    };
    let size = head.size;
    let root = head.root;
    line(
        writer,
        &tr!("  size {size}  root {root}  {seal}", size, root, seal),
    )?;
    for signer in &head.signers {
        line(writer, &tr!("    signed by {}", signer.text()))?;
    }
    match head.unknown_lines {
        0 => Ok(()),
        lines => line(
            writer,
            &tr!("    and {lines} signatures from unknown keys", lines),
        ),
    }
}

fn write_convicted(
    writer: &mut dyn Write,
    convicted: &[SignerSummary],
    is_fork: bool,
) -> io::Result<()> {
    if is_fork {
        line(
            writer,
            &tr!(
                "Both are sealed, so the ledger has forked. Every node in both quorums took part."
            ),
        )?;
    }
    for signer in convicted {
        line(
            writer,
            &tr!("DOUBLE-SIGNING: {} signed both", signer.text()),
        )?;
    }
    Ok(())
}

impl SignerSummary {
    fn text(&self) -> String {
        let keys = self.keys.iter().map(|key| translated(key));
        let keys = keys.collect::<Vec<String>>().join(&tr!(" and "));
        match self.node {
            Some(node) => tr!("node {node} ({keys})", node, keys),
            None => format!("{} ({keys})", printable(&self.name)),
        }
    }
}

fn head(head: &Head) -> HeadSummary {
    HeadSummary {
        size: head.size,
        root: head.root,
        sealed: head.is_sealed,
        signers: signers(&head.signers),
        unknown_lines: head.unknown,
    }
}

/// Groups signers into one entry per node, listing the keys that signed, and one per other name.
fn signers<'a>(all: impl IntoIterator<Item = &'a Signer>) -> Vec<SignerSummary> {
    let mut told: Map<(bool, Option<NodeId>, String), SignerSummary> = Map::new();
    for signer in all {
        let name = if signer.node.is_some() {
            String::new()
        } else {
            signer.name.clone()
        };
        let place = (signer.node.is_none(), signer.node, name);
        let told = told.entry(place).or_insert_with(|| SignerSummary {
            node: signer.node,
            name: signer.name.clone(),
            keys: Vec::new(),
        });
        told.keys.push(if signer.is_cosigner {
            "cosigner key"
        } else {
            "log key"
        });
    }
    told.into_values().collect()
}
