//! `wattle recovery …`: the recovery key, and the office's part in a restore.

pub(crate) mod args;
mod computer;
mod finish;
mod plan;

use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::recovery::{Operation, Request};
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_market::units::Money;
use wattle_words::terminal::line;

use crate::shared::arguments::participant;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::{Office, RecoveryCommand, RequestArgs, SignerArgs};

/// A request in a file.
#[derive(Debug, Serialize)]
struct SavedRequest<'a> {
    file: &'a Path,
    park: Hash,
    id: Hash,
    #[serde(flatten)]
    operation: &'a Operation,
    signers: Vec<PublicKey>,
}

pub(crate) fn run(
    command: &RecoveryCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let new_key = |path: &Path, no_passphrase| {
        if path.exists() {
            secret::read_key(settings, path)
        } else {
            crate::shared::files::secret::make(settings, path, no_passphrase)
        }
    };
    match command {
        RecoveryCommand::Status => status(&Park::open(settings)?, output),
        RecoveryCommand::Plan(args) => plan::run(args, settings, output),
        RecoveryCommand::Sign { file, with } => {
            let mut request = read(file)?;
            for path in with {
                request.approve(&secret::read_key(settings, path)?);
                folder::replace(file, &request.to_file())?;
            }
            show(&request, file, output)
        }
        RecoveryCommand::Submit { file } => {
            let request = read(file)?;
            let keys = signers(&SignerArgs { with: Vec::new() }, settings)?;
            submit(&Park::open(settings)?, request, &keys, output)
        }
        RecoveryCommand::Key {
            new,
            no_passphrase,
            request,
            ..
        } => {
            let park = Park::open(settings)?;
            let new = new
                .as_deref()
                .map(|path| new_key(path, *no_passphrase))
                .transpose()?;
            let key = new.as_ref().map(SigningKey::public);
            propose(&park, Operation::SetKey { key }, new, request, output)
        }
        RecoveryCommand::Replace {
            office,
            new,
            no_passphrase,
            request,
            computer,
        } => {
            let (role, new) = match (office, new, &request.out) {
                (Office::Registrar, Some(new), _) => (Role::Registrar, new),
                (Office::Treasurer, Some(new), _) => (Role::Treasurer, new),
                (_, None, None) => {
                    let procedure = computer::Procedure {
                        args: computer,
                        signers: &request.signers,
                        no_passphrase: *no_passphrase,
                        settings,
                    };
                    return procedure.run(output);
                }
                _ => {
                    return Err(Failure::usage(
                        tr!("a computer's new keys are saved in the data directory"),
                        tr!("omit --new and --out"),
                    ));
                }
            };
            let park = Park::open(settings)?;
            let new = new_key(new, *no_passphrase)?;
            let operation = Operation::ReplaceOffice {
                role,
                key: new.public(),
            };
            propose(&park, operation, Some(new), request, output)
        }
        RecoveryCommand::Payout {
            participant,
            amount,
            reference,
        } => payout(
            Park::open(settings)?,
            participant,
            *amount,
            reference,
            output,
        ),
        RecoveryCommand::Finish {
            request,
            yes,
            with_browsers,
        } => finish::run(request, *yes, *with_browsers, settings, output),
    }
}

fn status(park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let state = &park.status.recovery;
    let mut lines = vec![match state.key {
        Some(key) => tr!("Recovery key: {}", key),
        None => tr!("The park has no recovery key. Add one: wattle recovery key --new FILE"),
    }];
    for restore in &state.restores {
        let time = wattle_words::moment::minute_text(restore.time_ms, park.offset());
        lines.push(tr!(
            "Restored to {0} ({1} entries), ID {2}",
            time,
            restore.size,
            restore.id
        ));
    }
    if state.pending {
        lines.push(wattle_words::language::translated(
            Rejection::RecoveryPending.sentence(),
        ));
    }
    output.print(state, |writer| {
        lines.iter().try_for_each(|text| line(writer, text))
    })
}

fn signers(args: &SignerArgs, settings: &Settings) -> Result<Vec<SigningKey>, Failure> {
    let mut paths: Vec<PathBuf> = settings.key.iter().chain(&args.with).cloned().collect();
    if paths.is_empty() {
        let data = settings.data_dir()?;
        paths.extend([REGISTRAR_KEY, TREASURER_KEY].map(|name| data.join(name)));
        paths.retain(|path| path.exists());
    }
    paths
        .iter()
        .map(|path| secret::read_key(settings, path))
        .collect()
}

/// Signs an operation, together with the key that it adds, and saves or submits it.
fn propose(
    park: &Park<'_>,
    operation: Operation,
    new: Option<SigningKey>,
    args: &RequestArgs,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let keys = signers(&args.signers, park.settings)?;
    let mut request = Request::new(
        park.genesis.park(),
        park.status.recovery.previous,
        operation,
    );
    keys.iter().chain(&new).for_each(|key| request.approve(key));
    let Some(file) = &args.out else {
        return submit(park, request, &keys, output);
    };
    folder::write_new(file, &request.to_file(), false)?;
    show(&request, file, output)
}

/// Submits a request with the first of `keys` that is still active.
fn submit(
    park: &Park<'_>,
    request: Request,
    keys: &[SigningKey],
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let is_active = |key: &&SigningKey| {
        park.client
            .key(&key.public())
            .is_ok_and(|status| status.revoked.is_none())
    };
    let author = keys.iter().find(is_active).ok_or_else(|| {
        Failure::usage(
            tr!("none of the signing keys is active in this park"),
            tr!("specify the recovery key or an office key with --key"),
        )
    })?;
    let operation = request.operation.clone();
    park.submit_plain(author, Action::Recovery(Box::new(request)))?
        .print(output)?;
    if let Operation::ReplaceOffice { role, .. } = operation {
        inform!(
            "{}",
            tr!(
                "Save the new key as {}.pem in the data directory. If the old key was stolen, \
                 review the keys and nodes that it added: wattle park list keys",
                role
            )
        );
    }
    inform!(
        "{}",
        tr!("Earlier backups do not include this change. Run: wattle backup --out DIR")
    );
    Ok(())
}

fn payout(
    mut park: Park<'_>,
    name: &str,
    amount: Money,
    reference: &str,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if !park.status.recovery.pending {
        return Err(Failure::usage(
            tr!("no recovery is in progress"),
            "wattle treasurer withdraw --participant NAME --amount CNY --reference TEXT",
        ));
    }
    let key = park.key(TREASURER_KEY)?;
    let participant = participant::find(&park.registry()?, name)?;
    park.send_waiting(&key)?;
    let booked = park
        .private_client(key.clone())
        .references(reference)?
        .moved;
    if let Some(booked) = booked
        .iter()
        .find(|booked| booked.participant == participant && booked.amount < Money::ZERO)
    {
        return Err(Failure::usage(
            tr!(
                "a payout with this reference is already recorded in entry {}",
                booked.leaf
            ),
            tr!("use another reference if this is a separate payout"),
        ));
    }
    // The date marks the payout as a re-entry.
    park.status.park_time_ms = Timestamp(0);
    let reference = reference.to_owned();
    park.submit_follow_up(
        &key,
        wattle_office::plan::payout::action(participant, amount, reference),
    )?
    .print(output)
}

fn read(file: &Path) -> Result<Request, Failure> {
    Request::from_file(&folder::read(file)?).ok_or_else(|| {
        Failure::usage(
            tr!("{} is not a recovery request", file.display()),
            tr!("use a file that `wattle recovery` wrote with --out"),
        )
    })
}

fn show(request: &Request, file: &Path, output: &mut Output<'_>) -> Result<(), Failure> {
    let saved = SavedRequest {
        file,
        park: request.park,
        id: request.id(),
        operation: &request.operation,
        signers: request.signers(),
    };
    let what = wattle_verdict::recovery::operation(saved.operation);
    output.print(&saved, |writer| {
        line(
            writer,
            &tr!(
                "{0}: {1}\npark {2}\nID {3}",
                file.display(),
                what,
                saved.park,
                saved.id
            ),
        )?;
        saved
            .signers
            .iter()
            .try_for_each(|key| line(writer, &tr!("signed by {}", key)))
    })
}
