//! The work that one command hands to another. Command groups do not import each other.

use std::io;

use wattle_office::entry::TerminalWork;
use wattle_office::plan::Plan;

use crate::office::billing::note;
use crate::office::invite::{self, InviteArgs};
use crate::office::sign::{self, SignArgs};
use crate::office::treasurer;
use crate::office::treasurer::args::{TransferArgs, TreasurerCommand};
use crate::operator::node::setup::step::Step;
use crate::operator::park::args::{ParkCommand, ParkInitArgs};
use crate::operator::recovery::args::{ComputerArgs, Office, RecoveryCommand, RequestArgs};
use crate::operator::registrar::args::{RegistrarCommand, RegistryImportArgs, StartArgs};
use crate::operator::{park, recovery, registrar};
use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::replacement;
use crate::shared::changes::review::Consent;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::tenant::account::login::{self, LoginArgs};

pub(super) fn for_setup(
    step: Step,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match step {
        Step::Found {
            node,
            signed_name,
            display_name,
            province,
            first,
            feed_in,
            is_practice,
        } => {
            let args = ParkInitArgs {
                nodes: vec![node],
                name: signed_name,
                display_name: Some(display_name),
                province,
                first_interval: Some(Moment::Index(first.0)),
                move_in: true,
                feed_in,
                no_passphrase: is_practice,
                ..ParkInitArgs::default()
            };
            park::run(&ParkCommand::Init(Box::new(args)), settings, output)
        }
        Step::Login(addresses) => {
            let args = LoginArgs {
                addresses,
                ..LoginArgs::default()
            };
            login::run(&args, settings, output)
        }
        Step::Start { reading_day } => {
            let args = StartArgs {
                reading_day,
                yes: Yes::ALL,
                ..StartArgs::default()
            };
            registrar::run(&RegistrarCommand::Start(args), settings, output)
        }
        Step::Import(file) => {
            let args = RegistryImportArgs {
                file,
                no_passphrase: true,
                yes: Yes::ALL,
                ..RegistryImportArgs::default()
            };
            registrar::run(&RegistrarCommand::Import(args), settings, output)
        }
        Step::GrantCredit => {
            let command = TreasurerCommand::Credit {
                participant: None,
                all: true,
                limit: None,
                consent: Consent::new(Yes::ALL, false),
            };
            treasurer::run(&command, settings, output)
        }
        Step::ConfirmBrowser(code) => {
            let args = InviteArgs {
                office: true,
                code: Some(code),
                ..InviteArgs::default()
            };
            invite::run(&args, settings, output)
        }
        Step::Sign(items) => sign::run(&SignArgs::about(items), settings, for_sign, output),
        Step::AddRecoveryKey(file) => {
            let command = RecoveryCommand::Key {
                new: Some(file),
                revoke: false,
                no_passphrase: true,
                request: RequestArgs::default(),
            };
            recovery::run(&command, settings, output)
        }
        Step::ReplaceKeys { recovery_key, kept } => {
            let mut request = RequestArgs::default();
            request.signers.with.push(recovery_key);
            let command = RecoveryCommand::Replace {
                office: Office::Computer,
                new: None,
                computer: ComputerArgs {
                    keep: kept.iter().map(ToString::to_string).collect(),
                    yes: true,
                    ..ComputerArgs::default()
                },
                no_passphrase: false,
                request,
            };
            recovery::run(&command, settings, output)
        }
        Step::FinishRestore => {
            let command = RecoveryCommand::Finish {
                request: RequestArgs::default(),
                yes: false,
                with_browsers: true,
            };
            recovery::run(&command, settings, output)
        }
    }
}

pub(super) fn for_sign(
    work: TerminalWork,
    consent: Consent,
    settings: &Settings,
) -> Result<(), Failure> {
    let park = &Park::open(settings)?;
    let output = &mut Output::new(false, io::stderr());
    match work {
        TerminalWork::Correction(correction, reason) => {
            let registry = &park.registry()?;
            let preview = Plan::default();
            replacement::enter_again(
                &correction,
                preview,
                &reason,
                consent,
                park,
                registry,
                output,
            )
        }
        TerminalWork::Payout(request) => {
            let args = TransferArgs {
                participant: format!("#{}", request.participant),
                amount: request.amount,
                reference: request.reference,
                date: request.date,
                again: false,
                consent,
            };
            let command = TreasurerCommand::Withdraw {
                args,
                allow_unbilled: false,
            };
            treasurer::run(&command, settings, output)
        }
        TerminalWork::Note(month, request) => note::issue(&request, month, consent, park, output),
        TerminalWork::UtilityBill(request) => {
            treasurer::correct_utility_bill(*request, consent, park, output)
        }
    }
}
