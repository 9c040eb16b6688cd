//! The review's options and questions. [`Gate`] applies them before every signature.

pub(crate) mod derived;
mod gate;
mod remedy;

pub(crate) use gate::{ConfirmedAction, Gate, sign_all};
pub(crate) use remedy::print;

use clap::Args as ClapArgs;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_office::plan::{Doubt, Plan, prices};
use wattle_words::text::printable;

use crate::shared::client::park::{Park, REGISTRAR_KEY, TENANT_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// Options of every command that signs a value.
#[derive(Debug, Clone, Copy, Default, ClapArgs)]
pub(crate) struct Consent {
    #[command(flatten)]
    pub(crate) yes: Yes,
    /// Show the change without signing it
    #[arg(long)]
    pub(crate) dry_run: bool,
}

/// Options of every change that can be backdated.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct ReviewArgs {
    /// Backdate the change within the open months; tenants and the regulator see this reason
    #[arg(long)]
    pub(crate) reason: Option<String>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

impl Consent {
    /// For a preview of something that this run will not sign.
    pub(crate) const PREVIEW: Consent = Consent {
        yes: Yes::ALL,
        dry_run: true,
    };

    pub(crate) fn new(yes: Yes, dry_run: bool) -> Consent {
        Consent { yes, dry_run }
    }

    /// Shows doubts, and fails unless they are confirmed. A dry run asks nobody.
    pub(crate) fn confirm(self, doubts: &[Doubt], settings: &Settings) -> Result<(), Failure> {
        self.yes
            .confirm(doubts, (!self.dry_run).then_some(settings))
    }
}

impl From<Consent> for ReviewArgs {
    fn from(consent: Consent) -> ReviewArgs {
        let reason = None;
        ReviewArgs { reason, consent }
    }
}

pub(crate) fn warn(what: &str) {
    inform!("{}", tr!("warning: {}", printable(what)));
}

/// Reviews one action of the registrar, signs it and prints the outcome.
pub(crate) fn submit(
    action: Action,
    args: &ReviewArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    submit_plan(Plan::of([action]), args, park, registry, output)
}

/// The same for a plan. A dry run's JSON is the plan's change of prices, if it has one.
pub(crate) fn submit_plan(
    mut plan: Plan,
    args: &ReviewArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let office = park.office(registry);
    let change = plan
        .actions
        .iter()
        .find_map(|it| prices::review(it, office));
    if let Some(reason) = &args.reason {
        let all = plan.actions.into_iter();
        plan.actions = all
            .map(|it| backdated(it, reason, park, registry))
            .collect();
    }
    let gate = Gate::new(park, registry, args.consent, REGISTRAR_KEY)?;
    match (gate.sign(plan, output)?, change) {
        (Some(last), _) => print(&last, park, registry, output),
        (None, Some((change, _))) => print_preview(&change, output),
        (None, None) => print_unsigned(output),
    }
}

/// Prints the result of a dry run, or of a plan with nothing to do.
pub(crate) fn print_unsigned(output: &mut Output<'_>) -> Result<(), Failure> {
    print_preview(&serde_json::json!({ "items": [] }), output)
}

/// The same with the command's own JSON.
pub(crate) fn print_preview(
    value: &impl serde::Serialize,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.print(value, |writer| {
        writeln!(writer, "{}", tr!("nothing was signed"))
    })
}

/// Adds the reason to an action whose start has passed, if the park's rules allow that.
pub(crate) fn backdated(
    action: Action,
    reason: &str,
    park: &Park<'_>,
    registry: &Registry,
) -> Action {
    let is_past = action
        .effective_from()
        .map_or(!matches!(action, Action::Record(_)), |from| {
            from < park.status.next_open()
        });
    if is_past && park.office(registry).allows_backdating() {
        action.backdate(reason)
    } else {
        action
    }
}

/// Backdates an action if it starts in the past.
pub(crate) fn backdate_if_past(action: Action, reason: &str, park: &Park<'_>) -> Action {
    wattle_office::plan::tenants::dated(action, reason, park.status.next_open())
}

/// The tenant's key. A dry run asks for no passphrase, and says what it then cannot check.
pub(crate) fn order_key(dry_run: bool, park: &Park<'_>) -> Result<Option<SigningKey>, Failure> {
    if !dry_run {
        return park.key(TENANT_KEY).map(Some);
    }
    let key = park.key_unasked(&park.settings.key_path(TENANT_KEY)?)?;
    if key.is_none() {
        let text =
            tr!("your funds were not checked, because your key is missing or needs its passphrase");
        inform!("{}", tr!("note: {}", text));
    }
    Ok(key)
}

/// Refuses work that needs the key file `name`, which this computer lacks.
pub(crate) fn missing_key(what: String, name: &str) -> Failure {
    Failure::usage(
        what,
        tr!("run the command on the computer that has {}", name),
    )
}
