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
pub(super) struct Told {
    evidence: Hash,
    park: Hash,
    origin: String,
    /// Whether a policy named the park's log.
    pinned: bool,
    #[serde(flatten)]
    what: What,
}

#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum What {
    Events {
        convicted: PublicKey,
        role: Option<Role>,
        sequence: u64,
        events: Vec<ToldEvent>,
    },
    Heads {
        first: ToldHead,
        second: ToldHead,
        /// The root that the larger log has at the smaller size.
        prefix: Option<Hash>,
        convicted: Vec<ToldSigner>,
    },
}

#[derive(Debug, Serialize)]
struct ToldEvent {
    event: Hash,
    action: &'static str,
}

#[derive(Debug, Serialize)]
struct ToldHead {
    size: u64,
    root: Hash,
    sealed: bool,
    signers: Vec<ToldSigner>,
    unknown_lines: usize,
}

#[derive(Debug, Serialize)]
struct ToldSigner {
    node: Option<NodeId>,
    name: String,
    keys: Vec<&'static str>,
}

impl Told {
    pub(super) fn of(evidence: Hash, verdict: &Verdict) -> Told {
        let what = match &verdict.contradiction {
            Contradiction::Events {
                key,
                role,
                sequence,
                events,
            } => What::Events {
                convicted: *key,
                role: *role,
                sequence: *sequence,
                events: events
                    .iter()
                    .map(|(event, action)| ToldEvent {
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
            } => What::Heads {
                first: head(first),
                second: head(second),
                prefix: *prefix,
                convicted: signers(convicted),
            },
        };
        Told {
            evidence,
            park: verdict.park,
            origin: verdict.origin.clone(),
            pinned: verdict.is_pinned,
            what,
        }
    }

    pub(super) fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        match &self.what {
            What::Events {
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
            What::Heads {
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
                    let (small, large) = (first.size, second.size);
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
            What::Events { .. } => {
                tr!(
                    "who used the key (it may have been copied or shared by two clients), when \
                     they signed, and which event is in the ledger"
                )
            }
            What::Heads { convicted, .. } if convicted.is_empty() => {
                tr!(
                    "which checkpoint is genuine. No key signed both, so this file alone does \
                     not show who is responsible. Compare it with a verified export"
                )
            }
            What::Heads { .. } => {
                tr!(
                    "which checkpoint is genuine, whether the keys were stolen, and whether \
                     those who signed only one knew of the conflict"
                )
            }
        };
        line(writer, &tr!("Not proved: {open}.", open))
    }
}

fn write_head(writer: &mut dyn Write, head: &ToldHead) -> io::Result<()> {
    let seal = match head.sealed {
        true => tr!("sealed"),
        false => tr!("no quorum"),
    };
    let (size, root) = (head.size, head.root);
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
    convicted: &[ToldSigner],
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

impl ToldSigner {
    fn text(&self) -> String {
        let keys = self.keys.iter().map(|key| translated(key));
        let keys = keys.collect::<Vec<String>>().join(&tr!(" and "));
        match self.node {
            Some(node) => tr!("node {node} ({keys})", node, keys),
            None => format!("{} ({keys})", printable(&self.name)),
        }
    }
}

fn head(head: &Head) -> ToldHead {
    ToldHead {
        size: head.size,
        root: head.root,
        sealed: head.is_sealed,
        signers: signers(&head.signers),
        unknown_lines: head.unknown,
    }
}

/// Groups signers into one entry per node, listing the keys that signed, and one per other name.
fn signers<'a>(all: impl IntoIterator<Item = &'a Signer>) -> Vec<ToldSigner> {
    let mut told: Map<(bool, Option<NodeId>, String), ToldSigner> = Map::new();
    for signer in all {
        let name = if signer.node.is_some() {
            String::new()
        } else {
            signer.name.clone()
        };
        let place = (signer.node.is_none(), signer.node, name);
        let told = told.entry(place).or_insert_with(|| ToldSigner {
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
