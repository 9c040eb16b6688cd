//! An export that a report command reads, verified first unless `--trust` was given.

use std::path::PathBuf;

use clap::Args as ClapArgs;
use tr::tr;
use wattle_analysis::opening::Opening;
use wattle_analysis::what_if::Period;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_region::archive::Files;
use wattle_state::ledger::Ledger;
use wattle_verdict::reports::Basis;
use wattle_verdict::reports::factors::FactorSet;
pub(crate) use wattle_verdict::reports::{OPEN_END, not_verified};
use wattle_verify::Verified;
use wattle_verify::coverage::CompleteFrom;
use wattle_verify::view::is_view;
use wattle_words::moment::{of_month, plain_text};

use crate::shared::arguments::time_argument::{Moment, Month};
use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

/// An export that is read offline.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct ExportArgs {
    /// Directory or ZIP file from `wattle export`
    #[arg(long, value_name = "EXPORT")]
    pub(crate) export: PathBuf,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE", required_unless_present = "trust")]
    pub(crate) policy: Option<PathBuf>,

    /// Skip verification; falsified data will not be detected
    #[arg(long, conflicts_with = "policy")]
    pub(crate) trust: bool,

    /// Your own verification state file; the next run resumes from it and only hashes earlier
    /// entries
    #[arg(long, value_name = "FILE", conflicts_with = "trust")]
    pub(crate) resume: Option<PathBuf>,
}

/// States whether an export was verified.
pub(crate) fn verification_note(is_verified: bool) -> String {
    if is_verified {
        tr!("The export passed verification.")
    } else {
        not_verified()
    }
}

/// The failure of a report on a period without data.
pub(crate) fn nothing_settled() -> Failure {
    let what = tr!("the export has no settled interval in this period");
    Failure::new(Exit::Failure, what, tr!("choose another --month"))
}

/// The emission factors that `--factors` names.
pub(crate) fn factors(name: Option<&str>) -> Result<Option<FactorSet>, Failure> {
    let Some(name) = name else { return Ok(None) };
    FactorSet::named(name).map(Some).map_err(|known| {
        let what = tr!("unknown emission factor set {}", format!("{name:?}"));
        Failure::usage(what, tr!("choose one of {}", known.join(", ")))
    })
}

/// The intervals of a local year.
pub(crate) fn of_year(
    year: u32,
    offset: i16,
) -> Result<(DeliveryInterval, DeliveryInterval), Failure> {
    let month = |number| of_month(LocalMonth::new(year, number)?, offset);
    match (month(1), month(12)) {
        (Some((first, _)), Some((_, last))) => Ok((first, last)),
        _ => Err(Failure::usage(
            tr!("invalid year {}", year),
            tr!("correct --year"),
        )),
    }
}

/// A full or cut export.
#[derive(Debug)]
pub(crate) struct Export {
    pub(crate) directory: Files,
    pub(crate) genesis: Genesis,
    pub(crate) is_verified: bool,
    pub(crate) complete_from: CompleteFrom,
    /// The last entry before a cut.
    pub(crate) opening_seal: Option<u64>,
    /// The hash of the policy, and the result of verifying with it.
    verified: Option<(Hash, Verified)>,
}

impl Export {
    /// The ledger after the last entry, if the export was verified.
    pub(crate) fn ledger(&self) -> Option<&Ledger> {
        self.verified.as_ref()?.1.ledger.as_ref()
    }

    /// Verifies the export, or warns that it is unverified.
    pub(crate) fn open(args: &ExportArgs, settings: &Settings) -> Result<Export, Failure> {
        let directory = verified::open(&args.export, args.policy.iter().chain(&args.resume))?;
        if is_view(&directory) {
            return Err(Failure::usage(
                tr!("this command does not support participant views"),
                tr!(
                    "use a full export, or extract the view's data with: wattle log tables VIEW \
                     --out DIR"
                ),
            ));
        }
        let verified = match &args.policy {
            Some(path) => {
                let policy = verified::read_policy(path)?;
                let resume = args.resume.as_deref();
                let result =
                    verified::verify_full_export(&directory, &policy, resume, Some(settings))?;
                Some((sha256(&[&folder::read(path)?]), result))
            }
            None => {
                inform!("{}", not_verified());
                None
            }
        };
        let opening = Opening::read(&directory)?;
        Ok(Export {
            genesis: opening.ledger.genesis().clone(),
            complete_from: opening.complete_from(),
            opening_seal: Some(opening.ledger.size() - 1).filter(|seal| *seal > 0),
            is_verified: verified.is_some(),
            directory,
            verified,
        })
    }

    /// What a report on this period is based on.
    pub(crate) fn basis(
        &self,
        period: (DeliveryInterval, DeliveryInterval),
    ) -> Result<Basis, Failure> {
        Ok(Basis::read(&self.directory, period, self.verification())?)
    }

    /// The export with the draft of any open months in a period, the part of the period that has
    /// readings, and the basis of a report on that.
    pub(crate) fn open_with_draft(
        &self,
        period: (DeliveryInterval, DeliveryInterval),
    ) -> Result<(Opening<'_>, (DeliveryInterval, DeliveryInterval), Basis), Failure> {
        let mut opening = Opening::read(&self.directory)?;
        let period = self
            .ledger()
            .map_or(period, |it| opening.add_draft(it.state(), period));
        let basis = Basis::of(&opening, period, self.verification())?;
        Ok((opening, period, basis))
    }

    fn verification(&self) -> Option<(Hash, &Verified)> {
        self.verified
            .as_ref()
            .map(|(policy, result)| (*policy, result))
    }

    /// The start of a report that needs the data which is `complete` from some interval on.
    pub(crate) fn start(
        &self,
        requested: Option<DeliveryInterval>,
        complete: DeliveryInterval,
    ) -> Result<DeliveryInterval, Failure> {
        // Some reports allocate energy by the clock hour.
        let quarter = LocalQuarter::of(complete, self.offset()).quarter_of_day;
        let start = requested.unwrap_or(complete.plus(u64::from((4 - quarter % 4) % 4)));
        if start >= complete {
            return Ok(start);
        }
        Err(Failure::new(
            Exit::Failure,
            tr!(
                "the report is withheld: this cut has complete data only from {}",
                plain_text(complete, self.offset())
            ),
            tr!(
                "use the full export, or cut the whole month: wattle log cut EXPORT --month MONTH \
                 --policy FILE --out PATH"
            ),
        ))
    }

    /// The requested year or month, or else all settlements that the export covers completely.
    pub(crate) fn settled_period(
        &self,
        year: Option<u32>,
        month: Option<Month>,
    ) -> Result<(DeliveryInterval, DeliveryInterval), Failure> {
        let requested = match year {
            Some(year) => Some(of_year(year, self.offset())?),
            None => month
                .map(|month| month.intervals(self.offset()))
                .transpose()?,
        };
        let (from, to) = requested.unzip();
        Ok((
            self.start(from, self.complete_from.settlements)?,
            to.unwrap_or(OPEN_END),
        ))
    }

    /// The park's UTC offset in minutes.
    pub(crate) fn offset(&self) -> i16 {
        self.genesis.body().utc_offset_minutes
    }

    /// The requested period: a month, or an inclusive range of delivery intervals.
    pub(crate) fn period(
        &self,
        month: Option<Month>,
        range: [Option<Moment>; 2],
    ) -> Result<Period, Failure> {
        let offset = self.offset();
        if let Some(month) = month {
            let (from, to) = month.intervals(offset)?;
            return Ok(Period {
                from: Some(from),
                to: Some(to),
            });
        }
        let [from, to] = range;
        Ok(Period {
            from: from.map(|moment| moment.first(offset)).transpose()?,
            to: to.map(|moment| moment.last(offset)).transpose()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn year_boundaries_use_the_park_time_zone() {
        let (first, last) = of_year(2026, 480).unwrap();
        assert_eq!(last.0 - first.0 + 1, 365 * 96);
        assert_eq!(
            LocalMonth::of(first, 480),
            LocalMonth::new(2026, 1).unwrap()
        );
        assert_eq!(
            LocalMonth::of(first.minus(1), 480),
            LocalMonth::new(2025, 12).unwrap()
        );
        assert!(of_year(400_000, 480).is_err());
    }
}
