//! How a command shows a review's doubts, and how its user answers them.

use clap::Args as ClapArgs;
use tr::tr;
use wattle_office::plan::{Doubt, DoubtKind};
use wattle_office::review::{Confirmed, unconfirmed};
use wattle_words::text::printable;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::failure::stops::coded_text;
use crate::shared::terminal::question;

/// The option `--yes`.
#[derive(Debug, Clone, Copy, Default, ClapArgs)]
pub(crate) struct Yes {
    /// Ask nothing, and confirm the probable mistakes with these codes [default: all]
    #[arg(
        long,
        value_name = "CODE,...",
        require_equals = true,
        overrides_with = "yes"
    )]
    yes: Option<Option<Confirmed>>,
}

impl Yes {
    /// As `--yes` without a code.
    pub(crate) const ALL: Yes = Yes { yes: Some(None) };

    /// Whether routine questions are skipped.
    pub(crate) fn is_given(self) -> bool {
        self.yes.is_some()
    }

    /// Whether it names no code, and so also accepts the risks that have none.
    pub(crate) fn is_bare(self) -> bool {
        self.yes == Some(None)
    }

    fn confirmed(self) -> Confirmed {
        self.yes
            .map_or_else(Confirmed::default, |codes| codes.unwrap_or(Confirmed::ALL))
    }

    /// Fails with the doubts that this option leaves unconfirmed.
    pub(crate) fn check(self, doubts: &[Doubt]) -> Result<(), Failure> {
        match &unconfirmed(doubts, self.confirmed())[..] {
            [] => Ok(()),
            stops => Err(Failure::stopped(stops, doubts, self.confirmed())),
        }
    }

    /// Shows doubts, and fails unless this option or the user at a `terminal` confirms them.
    pub(crate) fn confirm(
        self,
        doubts: &[Doubt],
        terminal: Option<&Settings>,
    ) -> Result<(), Failure> {
        let stops = unconfirmed(doubts, self.confirmed());
        let is_askable = !self.is_given() && stops.iter().all(|it| it.kind == DoubtKind::Mistake);
        let asked =
            terminal.filter(|it| is_askable && !stops.is_empty() && question::is_possible(it));

        for doubt in doubts
            .iter()
            .filter(|it| asked.is_some() || !stops.contains(it))
        {
            let text = printable(&coded_text(doubt));
            match doubt.kind {
                DoubtKind::Note => inform!("{}", tr!("note: {}", text)),
                DoubtKind::Mistake | DoubtKind::Missing => inform!("{}", tr!("warning: {}", text)),
            }
        }

        match asked.and_then(|settings| question::ask_yes_no(settings, &tr!("Continue?"))) {
            Some(true) => Ok(()),
            _ => self.check(doubts),
        }
    }
}
