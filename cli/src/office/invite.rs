//! `wattle invite`: issues an invitation, and authorizes the browser that accepts it.

use tr::tr;
use wattle_client::Client;
use wattle_client::api::{Invitation, JoinRequest};
use wattle_defaults::browser;
use wattle_formats::browser::{BrowserGrant, BrowserLimits, BrowserTerms, days_after};
use wattle_formats::edition::NOTE_LIMITS;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::Timestamp;
use wattle_market::units::{Money, Price};
use wattle_reports::labels::role_name;
use wattle_words::amount;
use wattle_words::moment::minute_text;
use wattle_words::shown::{self, fixed};
use wattle_words::terminal::line;
use wattle_words::text::printable;

use crate::shared::arguments::participant;
use crate::shared::changes::{credit_offer, review};
use crate::shared::client::park::{Park, REGISTRAR_KEY, TENANT_KEY, TREASURER_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::qr::write_qr;
use crate::shared::terminal::question;

#[derive(Debug, Default, clap::Args)]
pub(crate) struct InviteArgs {
    /// The tenants to invite [default: the holder of your key]
    #[arg(value_name = "NAME|ID")]
    pub(crate) participant: Vec<String>,
    /// Invite an office browser, with the registrar's and treasurer's keys
    #[arg(long)]
    pub(crate) office: bool,
    /// Invite a meter reader's phone, which can sign only readings
    #[arg(long, conflicts_with_all = ["office", "note_limit"])]
    pub(crate) reader: bool,
    /// The largest late fee or correction that an office browser may sign; 0 allows none, and no
    /// new prices [default: 5000]
    #[arg(long, requires = "office", value_name = "CNY",
        value_parser = amount::money)]
    pub(crate) note_limit: Option<Money>,
    /// Hours until the invitation expires [default: 168, or 24 for the office]
    #[arg(long, conflicts_with = "code", value_parser = clap::value_parser!(u16).range(1..=720))]
    pub(crate) hours: Option<u16>,
    /// Confirm the browser that shows this code
    #[arg(long)]
    pub(crate) code: Option<String>,
    /// Cancel this holder's invitations
    #[arg(long, conflicts_with_all = ["code", "hours"])]
    pub(crate) cancel: bool,
    /// Days until the browser's access expires [default: 365, or 90 for the office]
    #[arg(long, requires = "code", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) days: Option<u16>,
    /// The maximum value of one order or deposit
    #[arg(long, requires = "code", value_name = "CNY", value_parser = amount::money)]
    pub(crate) max_amount: Option<Money>,
    /// The maximum value of a day's orders or deposits
    #[arg(long, requires = "code", value_name = "CNY", value_parser = amount::money)]
    pub(crate) day_amount: Option<Money>,
    /// The lowest selling or tariff price, in CNY/kWh
    #[arg(long, requires = "code", value_name = "PRICE", value_parser = amount::price)]
    pub(crate) min_price: Option<Price>,
    /// The highest buying or tariff price, in CNY/kWh
    #[arg(long, requires = "code", value_name = "PRICE", value_parser = amount::price)]
    pub(crate) max_price: Option<Price>,
}

impl InviteArgs {
    /// The names and the code. A shell splits a code that is typed as it is shown, as in 224 480.
    fn names_and_code(&self) -> (Vec<&String>, Option<String>) {
        let is_half = |text: &str| text.chars().count() == 3 && text.chars().all(char::is_numeric);
        let mut names = Vec::from_iter(&self.participant);
        let mut code = self.code.clone();
        if let Some(code) = code.as_mut().filter(|code| is_half(code))
            && let Some(place) = names.iter().rposition(|name| is_half(name))
        {
            *code += names.remove(place);
        }
        (names, code)
    }
}

/// Whom an invitation is for. The park's staff has no tenant.
struct Holder {
    tenant: Option<ParticipantId>,
    /// Tells several tenants apart.
    heading: String,
}

pub(crate) fn run(
    args: &InviteArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if args.note_limit.is_some_and(|it| it.0 < 0) {
        return Err(Failure::usage(
            tr!("the note limit is negative"),
            "wattle invite --office --note-limit 0",
        ));
    }
    let (names, code) = args.names_and_code();
    if !names.is_empty() && (args.office || args.reader || args.note_limit.is_some()) {
        return Err(Failure::usage(
            tr!("an invitation for the park's staff names no tenant"),
            tr!("name a tenant, or use --office"),
        ));
    }
    if names.len() > 1 && code.is_some() {
        return Err(Failure::usage(
            tr!("a code belongs to one tenant"),
            "wattle invite NAME --code CODE",
        ));
    }
    if args.office && !args.cancel {
        crate::shared::machines::authority::expiring::renew(settings);
    }
    let park = Park::open(settings)?;
    let keys = if args.reader {
        vec![(Role::Registrar, park.key(REGISTRAR_KEY)?)]
    } else {
        signers(args.office, &park)?
    };
    let holders = holders(&names, args, keys[0].0, &park)?;
    let client = park.private_client(keys[0].1.clone());
    if args.cancel {
        return cancel(&client, &holders, output);
    }
    if code.is_none() {
        issue(&client, &holders, args.hours, &park, output)?;
    }

    for holder in &holders {
        let request = match &code {
            Some(code) => Some(find(&client, holder, code)?.ok_or_else(|| {
                Failure::usage(
                    no_match(),
                    tr!(
                        "check the code, and that --url includes the node that issued the \
                         invitation"
                    ),
                )
            })?),
            None if output.is_json() => None,
            None => ask(&client, holder, settings)?,
        };
        let Some(request) = request else {
            inform!("{}", later_text(holder, args));
            continue;
        };

        // The user may have taken a long time to enter the code.
        let park = Park::open(settings)?;
        grant(args, holder.tenant, &request, &keys, &park, output)?;
        if let (Some(tenant), (Role::Registrar, key)) = (holder.tenant, &keys[0])
            && question::is_possible(settings)
        {
            credit_offer::offer(&[tenant], true, key, &park)?;
        }
    }
    Ok(())
}

fn later_text(holder: &Holder, args: &InviteArgs) -> String {
    let who = match (holder.tenant, args.note_limit) {
        (Some(id), _) => shown::value(format!("#{id}")),
        _ if args.reader => "--reader".to_owned(),
        (None, Some(limit)) => {
            format!("--office --note-limit {}", fixed(limit.0 / Money::FEN.0, 2))
        }
        (None, None) => "--office".to_owned(),
    };
    tr!(
        "To confirm the browser, run: wattle invite {} --code CODE",
        who
    )
}

fn holders(
    names: &[&String],
    args: &InviteArgs,
    signer: Role,
    park: &Park<'_>,
) -> Result<Vec<Holder>, Failure> {
    if !names.is_empty() {
        let registry = park.registry()?;
        let holder = |name: &&String| {
            Ok(Holder {
                tenant: Some(participant::find(&registry, name)?),
                heading: if names.len() > 1 {
                    format!("[{}]", printable(name))
                } else {
                    String::new()
                },
            })
        };
        return names.iter().map(holder).collect();
    }

    let tenant = match signer {
        _ if args.office || args.reader => None,
        Role::Tenant(own) => Some(own),
        Role::Delegate(_) => {
            return Err(Failure::usage(
                tr!("a key with limits cannot invite"),
                tr!("ask the park office for another invitation"),
            ));
        }
        _ => {
            return Err(Failure::usage(
                tr!("no tenant was specified"),
                tr!("name a tenant, or use --office"),
            ));
        }
    };
    let heading = String::new();
    Ok(vec![Holder { tenant, heading }])
}

/// The keys that sign the grant. An office browser needs one grant from each office.
fn signers(is_office: bool, park: &Park<'_>) -> Result<Vec<(Role, SigningKey)>, Failure> {
    let registrar = park.settings.key_path(REGISTRAR_KEY)?;
    let treasurer = park.settings.key_path(TREASURER_KEY)?;
    let keys = if !is_office {
        vec![park.first_key(&[REGISTRAR_KEY, TENANT_KEY])?]
    } else if registrar != treasurer && registrar.is_file() && treasurer.is_file() {
        vec![park.key(REGISTRAR_KEY)?, park.key(TREASURER_KEY)?]
    } else {
        vec![park.first_key(&[TREASURER_KEY, REGISTRAR_KEY])?]
    };
    keys.into_iter()
        .map(|key| Ok((park.role_of(&key.public())?, key)))
        .collect()
}

/// The JSON is one invitation, or a list of several.
fn issue(
    client: &Client,
    holders: &[Holder],
    hours: Option<u16>,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let invitations = holders
        .iter()
        .map(|holder| client.invite(holder.tenant, hours));
    let invitations = invitations.collect::<Result<Vec<Invitation>, _>>()?;
    let value = match &invitations[..] {
        [one] => serde_json::json!(one),
        all => serde_json::json!(all),
    };
    output.print(&value, |writer| {
        for (holder, invitation) in holders.iter().zip(&invitations) {
            if holders.len() > 1 {
                writeln!(writer, "\n{}", holder.heading)?;
            }
            write_qr(writer, &invitation.url)?;
            line(writer, &invitation.url)?;
            let until = minute_text(invitation.expires_ms, park.offset());
            line(writer, &tr!("For one device, until {}", until))?;
        }
        if holders[0].tenant.is_some() {
            line(
                writer,
                &tr!("A phone opens the link. A computer runs: wattle login LINK"),
            )?;
        }
        writer.flush()
    })?;
    if let Some(warning) = invitations[0].address_warning() {
        review::warn(&warning);
    }
    Ok(())
}

/// Prompts until the code matches or the user enters nothing. Only this holder's code does, so that
/// a caller cannot pass for another tenant.
fn ask(
    client: &Client,
    holder: &Holder,
    settings: &Settings,
) -> Result<Option<JoinRequest>, Failure> {
    let prompt = tr!("Code shown on that device (Enter to confirm later):");
    let prompt = format!("{} {prompt}", holder.heading);
    while let Some(code) = question::answer(settings, prompt.trim()).filter(|code| !code.is_empty())
    {
        match find(client, holder, &code)? {
            None => review::warn(&no_match()),
            found => return Ok(found),
        }
    }
    Ok(None)
}

/// Searches every node. The code is checked against the key here, and is never sent.
fn find(client: &Client, holder: &Holder, code: &str) -> Result<Option<JoinRequest>, Failure> {
    let mut missing = Ok(None);
    for node in client.each_node() {
        match invitations(&node, std::slice::from_ref(holder)) {
            Ok(all) => {
                if let Some(request) = all.iter().find_map(|it| it.confirmed_by(code)) {
                    return Ok(Some(request.clone()));
                }
            }
            Err(failure) => missing = Err(failure),
        }
    }
    missing
}

fn invitations(node: &Client, holders: &[Holder]) -> Result<Vec<Invitation>, Failure> {
    let mut all = node.invitations()?.invitations;
    all.retain(|invitation| {
        holders
            .iter()
            .any(|holder| holder.tenant == invitation.participant)
    });
    Ok(all)
}

fn cancel(client: &Client, holders: &[Holder], output: &mut Output<'_>) -> Result<(), Failure> {
    let on_node = |node: Client| {
        let all = invitations(&node, holders)?;
        all.iter()
            .try_for_each(|it| node.cancel_invitation(&it.id))?;
        Ok(all.len())
    };
    // An unreachable node must not keep the others from cancelling theirs.
    let results: Vec<Result<usize, Failure>> = client.each_node().map(on_node).collect();
    let count = results.into_iter().sum::<Result<usize, _>>()?;
    output.print(&serde_json::json!({ "cancelled": count }), |writer| {
        line(writer, &tr!("Invitations cancelled: {}", count))
    })
}

fn grant(
    args: &InviteArgs,
    holder: Option<ParticipantId>,
    request: &JoinRequest,
    keys: &[(Role, SigningKey)],
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let prices = park.registry()?.price_range();
    let now = park.status.park_time_ms;
    let mut lines = Vec::new();
    let mut events = Vec::new();
    for (role, key) in keys {
        let defaults = match (holder, role) {
            (Some(_), _) => browser::tenant,
            _ if args.reader => browser::reader,
            (None, Role::Treasurer) => browser::treasurer,
            (None, _) => browser::registrar,
        };
        let mut terms = apply_flags(defaults(prices, now), args, now);
        if holder.is_none() && *role == Role::Registrar {
            set_note_limit(&mut terms.limits, &defaults(prices, now).limits, args);
        }
        let note_limit =
            (args.office && *role == Role::Registrar).then_some(terms.limits.event_amount);
        let until = minute_text(terms.expires, park.offset());
        let grant = BrowserGrant {
            key: request.key,
            participant: holder,
            label: request.label.clone(),
            terms,
            proof: request.proof,
        };
        let recorded = park.submit_plain(key, Action::GrantBrowserKey(Box::new(grant)))?;
        recorded.check()?;
        lines.push(tr!(
            "{0} is authorized by {1} until {2}: {3}",
            printable(&request.label),
            role_name(*role),
            until,
            recorded.staged_text()
        ));
        lines.extend(note_limit.map(|it| note_limit_text(it, park)));
        events.push(recorded.outcome);
    }
    if args.office && keys.len() == 1 {
        inform!(
            "{}",
            tr!(
                "For all office functions, the registrar and the treasurer each confirm this code."
            )
        );
    }
    output.print(
        &serde_json::json!({ "key": request.key, "events": events }),
        |writer| lines.iter().try_for_each(|text| line(writer, text)),
    )
}

/// Applies the flags. If only one amount is given, the other moves as far as it has to.
fn apply_flags(mut terms: BrowserTerms, args: &InviteArgs, now: Timestamp) -> BrowserTerms {
    terms.expires = args
        .days
        .map_or(terms.expires, |days| days_after(now, days));
    let limits = &mut terms.limits;
    limits.day_amount = args
        .day_amount
        .unwrap_or(limits.day_amount.max(args.max_amount.unwrap_or_default()));
    limits.event_amount = args
        .max_amount
        .unwrap_or(limits.event_amount.min(limits.day_amount));
    // A price range would let a reader see amounts.
    if !args.reader {
        limits.min_price = args.min_price.unwrap_or(limits.min_price);
        limits.max_price = args.max_price.unwrap_or(limits.max_price);
    }
    terms
}

/// The amounts of the registrar's grant limit notes, so the flags for deposits do not apply to it.
/// The daily limit keeps its ratio to the limit per submission.
fn set_note_limit(limits: &mut BrowserLimits, default: &BrowserLimits, args: &InviteArgs) {
    let factor = default.day_amount.0.checked_div(default.event_amount.0);
    limits.event_amount = args.note_limit.unwrap_or(default.event_amount);
    limits.day_amount = Money(limits.event_amount.0.saturating_mul(factor.unwrap_or(1)));
}

fn note_limit_text(limit: Money, park: &Park<'_>) -> String {
    if park.status.edition.park >= NOTE_LIMITS {
        tr!(
            "It signs late fees and corrections of up to {}.",
            shown::amount(limit)
        )
    } else {
        tr!(
            "Notes and new prices wait for wattle sign. To change that, record edition 8 and \
             invite the browser again."
        )
    }
}

fn no_match() -> String {
    tr!("no invited browser has this code")
}
