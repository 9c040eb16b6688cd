//! Lists the copies of a ledger that a restore could continue, and chooses among them.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::export::{BACKUP_PREFIX, Backup};
use wattle_formats::genesis::Genesis;
use wattle_words::text::printable;

use crate::operator::node::join::service;
use crate::operator::node::setup::mirror;
use crate::shared::changes::review::warn;
use crate::shared::exports::backup::source::Source;
use crate::shared::exports::ledger_copy::HISTORY;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

/// The name of the copy that this computer's node has.
pub(super) const LOCAL: &str = "this-computer";
/// The name of a backup or an export that was given directly.
const GIVEN: &str = "backup";

/// A copy that has passed verification.
pub(super) struct LedgerCopy {
    /// What `--copy` calls it.
    pub(super) name: String,
    /// Where it was found. Its source may be a repaired copy elsewhere.
    pub(super) place: PathBuf,
    pub(super) source: Source,
}

/// A copy that has failed verification, with what it claims to have.
struct Damaged {
    name: String,
    claim: Option<Backup>,
    failure: Failure,
}

#[derive(Default)]
pub(super) struct Copies {
    pub(super) verified: Vec<LedgerCopy>,
    damaged: Vec<Damaged>,
}

impl LedgerCopy {
    pub(super) fn genesis(&self) -> &Genesis {
        self.source.ledger.genesis()
    }

    /// A restore starts a newer history, however long the old one grew.
    pub(super) fn age(&self) -> (usize, u64) {
        let ledger = &self.source.ledger;
        let restores = ledger.state().registry.recovery().restores().count();
        (restores, ledger.size())
    }

    fn line(&self) -> String {
        tr!(
            "{0}: park {1} ({2}), {3} entries up to {4}",
            printable(&self.name),
            self.genesis().body().name,
            &self.genesis().park().to_string()[..8],
            self.source.ledger.size(),
            self.source.end_text()
        )
    }
}

impl Copies {
    /// Verifies the copies in a folder, and that of this computer's node. Repaired ones go to
    /// `scratch`.
    pub(super) fn find(
        from: &Path,
        node: Option<&Path>,
        scratch: &Path,
    ) -> Result<Copies, Failure> {
        let history = node.map(|node| node.join(HISTORY));
        let real = |path: &Path| path.canonicalize().ok();
        let is_history = real(from).is_some() && history.as_deref().and_then(real) == real(from);

        let mut copies = Copies::default();
        if !is_history {
            for (name, place) in places(from)? {
                let source = Source::read(&place, &scratch.join(&name));
                copies.add(name, place, source);
            }
            copies.check_any()?;
        }

        if let Some((node, history)) = node.zip(history)
            && (is_history || Backup::read(&history).is_some())
        {
            // A node whose log is damaged still has its sealed entries.
            service::save_unsealed(node);
            let source = Source::of_node(&history, node, &scratch.join(LOCAL));
            copies.add(LOCAL.to_owned(), history, source);
        }
        copies.check_any().map(|()| copies)
    }

    pub(super) fn add(&mut self, name: String, place: PathBuf, source: Result<Source, Failure>) {
        match source {
            Ok(source) => self.verified.push(LedgerCopy {
                name,
                place,
                source,
            }),
            Err(failure) => self.damaged.push(Damaged {
                name,
                claim: Backup::read(&place),
                failure,
            }),
        }
        self.verified.sort_by_key(|copy| Reverse(copy.age()));
    }

    fn check_any(&mut self) -> Result<(), Failure> {
        if self.verified.is_empty()
            && let Some(damaged) = self.damaged.pop()
        {
            let subject = tr!("the copy {} cannot be restored", printable(&damaged.name));
            let next = tr!(
                "keep it, and check its disk. Give --restore another backup, a node's history/ or \
                 a full export"
            );
            return Err(match &damaged.failure {
                Failure::Described(told) if told.exit == Exit::Verification => {
                    damaged.failure.with_subject(&subject).with_next(next)
                }
                _ => damaged.failure,
            });
        }
        Ok(())
    }

    /// The copy that knows most about the park's nodes.
    pub(super) fn newest(&self) -> &LedgerCopy {
        &self.verified[0]
    }

    pub(super) fn print(&self) {
        inform!("{}", tr!("Copies of the ledger:"));
        for copy in &self.verified {
            inform!("  {}", copy.line());
        }
    }

    /// Keeps the copies of one park, and asks if there are several.
    pub(super) fn choose_park(
        &mut self,
        flag: Option<&str>,
        settings: &Settings,
    ) -> Result<(), Failure> {
        let mut parks = BTreeSet::new();
        let mut newest = Vec::from_iter(0..self.verified.len());
        newest.retain(|index| parks.insert(self.verified[*index].genesis().park()));
        if newest.len() == 1 {
            return Ok(());
        }

        self.print();
        let what = tr!("these copies belong to different parks");
        let chosen = self.ask(&what, &newest, flag, settings)?;
        let genesis = self.verified[chosen].genesis().clone();
        self.verified.retain(|copy| *copy.genesis() == genesis);
        Ok(())
    }

    /// The newest copy that has every signed event of the others. If their histories diverge, the
    /// user chooses one.
    pub(super) fn choose_history(
        &mut self,
        flag: Option<&str>,
        settings: &Settings,
    ) -> Result<LedgerCopy, Failure> {
        let mut branches = Vec::new();
        for index in 0..self.verified.len() {
            if self.first_with_events_of(index, &branches)?.is_none() {
                branches.push(index);
            }
        }
        // A newer history may lack events of an older one, as after a rehearsal.
        for index in branches.clone() {
            let others = Vec::from_iter(branches.iter().copied().filter(|other| *other != index));
            if self.first_with_events_of(index, &others)?.is_some() {
                branches = others;
            }
        }

        let chosen = match (&branches[..], flag) {
            ([only], None) => *only,
            _ => {
                let what = tr!("each of these copies has entries that another lacks");
                let named = self.ask(&what, &branches, flag, settings)?;
                let longest = self.first_with_events_of(named, &branches)?;
                longest.unwrap_or(named)
            }
        };
        Ok(self.verified.remove(chosen))
    }

    fn first_with_events_of(
        &self,
        wanted: usize,
        candidates: &[usize],
    ) -> Result<Option<usize>, Failure> {
        if candidates.contains(&wanted) {
            return Ok(Some(wanted));
        }
        for index in candidates {
            let candidate = &self.verified[*index].source;
            if candidate.has_events_of(&self.verified[wanted].source)? {
                return Ok(Some(*index));
            }
        }
        Ok(None)
    }

    fn ask(
        &self,
        what: &str,
        choices: &[usize],
        flag: Option<&str>,
        settings: &Settings,
    ) -> Result<usize, Failure> {
        let name = |index: &usize| printable(&self.verified[*index].name).to_string();
        let flags = Vec::from_iter(
            choices
                .iter()
                .map(|it| wattle_words::shown::option("copy", name(it))),
        );
        let next = tr!("repeat this command with one of: {}", flags.join(", "));
        if let Some(flag) = flag {
            let named = self.verified.iter().position(|copy| copy.name == flag);
            let unknown = || Failure::usage(tr!("no copy is called {}", printable(flag)), next);
            return named.ok_or_else(unknown);
        }

        let labeled = Vec::from_iter(choices.iter().map(|index| (name(index), *index)));
        if question::is_possible(settings) {
            warn(what);
            let prompt = tr!("Which copy shall be continued?");
            if let Some(chosen) = question::choose(settings, &prompt, &labeled) {
                return Ok(chosen);
            }
        }
        Err(Failure::usage(what, next))
    }

    /// Warns of the damaged copies of the chosen park, and describes those that may have had more.
    pub(super) fn doubts(&self, chosen: &LedgerCopy) -> Vec<String> {
        let origin = chosen.genesis().origin();
        let mut doubts = Vec::new();
        if chosen.source.is_cut_short {
            doubts.push(tr!(
                "{0} is damaged or incomplete, and can be read only up to {1}",
                printable(&chosen.name),
                chosen.source.end_text()
            ));
        }
        for damaged in &self.damaged {
            let name = printable(&damaged.name);
            let text = tr!("{0} cannot be used: {1}", name, damaged.failure.cause());
            match &damaged.claim {
                Some(claim) if claim.origin != origin => {}
                Some(claim) if claim.entries <= chosen.source.ledger.size() => warn(&text),
                _ => doubts.push(text),
            }
        }
        doubts
    }
}

/// A directory that got single backups before setup used it has one at its top too.
fn places(from: &Path) -> Result<Vec<(String, PathBuf)>, Failure> {
    let mut places = Vec::new();
    if from.is_dir() {
        for name in mirror::names(from)? {
            let place = from.join(&name);
            // A node's directory is empty until its first checkpoint.
            let is_empty = mirror::names(&place).is_ok_and(|names| names.is_empty());
            if name.starts_with(BACKUP_PREFIX) && place.is_dir() && !is_empty {
                places.push((name, place));
            }
        }
    }

    if places.is_empty() || from.join("checkpoint").exists() {
        places.push((GIVEN.to_owned(), from.to_owned()));
    }
    Ok(places)
}
