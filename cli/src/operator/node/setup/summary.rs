//! What `wattle setup` says about the running park.

use std::io::{self, Write};
use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{MonthState, UnclosedMonth};
use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::hash::Hash;
use wattle_market::interval::Timestamp;
use wattle_words::moment::minute_text;
use wattle_words::shown;
use wattle_words::terminal::{line, paragraph};
use wattle_words::text::one_line;

use super::practice::READINGS_FILE;

/// What keeps the node running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Lifetime {
    /// It stops with this command.
    Command,
    /// It runs until the computer shuts down.
    Background,
    /// An earlier command started it, and decides.
    Earlier,
    /// It starts with the computer.
    Service,
}

#[derive(Debug, Serialize)]
pub(super) struct Summary {
    pub(super) name: String,
    pub(super) practice: bool,
    /// The office's directory, which has its keys.
    pub(super) folder: PathBuf,
    pub(super) node_folder: PathBuf,
    pub(super) lifetime: Lifetime,
    /// The node's address.
    pub(super) url: String,
    /// The link at which a new browser joins as the office.
    pub(super) invitation: Option<String>,
    /// The oldest month that has not closed, if a key was at hand to ask for it.
    pub(super) month: Option<UnclosedMonth>,
    pub(super) backup: Option<BackupSummary>,
    /// The restore that this command has made.
    pub(super) restore: Option<RestoreSummary>,
    /// New invitations for the tenants whose phones have lost their access.
    pub(super) tenant_invitations: Vec<TenantInvitation>,
}

#[derive(Debug, Serialize)]
pub(super) struct BackupSummary {
    pub(super) folder: PathBuf,
    /// Whether the round that this command ran has succeeded.
    pub(super) is_current: bool,
    pub(super) is_on_same_disk: bool,
    /// Whether only root can read it, because the packaged service writes it.
    #[serde(skip)]
    pub(super) needs_sudo: bool,
    /// The keys that are left out, because they have no passphrase.
    pub(super) unencrypted_keys: Vec<String>,
}

#[derive(Debug, Serialize)]
pub(super) struct RestoreSummary {
    /// What the regulator accepts.
    pub(super) id: Hash,
    /// The time of the backup's last entry.
    pub(super) until_ms: Timestamp,
    pub(super) is_finished: bool,
}

#[derive(Debug, Serialize)]
pub(super) struct TenantInvitation {
    pub(super) name: String,
    pub(super) url: String,
}

impl Summary {
    /// The page for the office's browser.
    pub(super) fn link(&self) -> String {
        let office = || format!("{}/office", self.url);
        self.invitation.clone().unwrap_or_else(office)
    }

    pub(super) fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        if self.practice {
            self.write_practice(writer)?;
        } else {
            self.write_real(writer)?;
        }
        if let Some(backup) = &self.backup {
            backup.write(writer)?;
        }
        if let Some(restore) = &self.restore {
            restore.write(writer)?;
        }
        self.write_invitations(writer)?;

        let lifetime = match self.lifetime {
            Lifetime::Command => {
                tr!("Closing this window stops the park. Start it again with: wattle setup")
            }
            Lifetime::Background => {
                tr!("The park runs until the computer shuts down, or: wattle setup --stop")
            }
            Lifetime::Earlier => {
                tr!("The park was running already, and this command does not stop it.")
            }
            Lifetime::Service => tr!("The park runs as a service, and starts with the computer."),
        };
        paragraph(writer, &lifetime)?;
        if self.url.starts_with("https:") && !self.practice {
            line(
                writer,
                &tr!("To add a building: wattle node register --building NUMBER"),
            )?;
        }

        if self.url.starts_with("https:") && self.invitation.is_some() {
            let warning = tr!(
                "The browser will warn of the certificate, because the park issued it itself. \
                 Continue only at the address below."
            );
            paragraph(writer, &warning)?;
        }
        line(writer, &tr!("The office: {}", self.link()))?;
        writer.flush()
    }

    fn write_real(&self, writer: &mut dyn Write) -> io::Result<()> {
        paragraph(
            writer,
            &tr!(
                "{} is running, and its bills are real.",
                one_line(&self.name)
            ),
        )?;
        if let Some(month) = self
            .month
            .as_ref()
            .filter(|it| it.state != MonthState::Locked)
        {
            let text = tr!(
                "The office approves each month before it is billed, starting with {}.",
                month.month
            );
            paragraph(writer, &text)?;
        }

        if self.backup.is_none() {
            let text = tr!("Back up the ledger and the keys: wattle setup --backup DIR");
            line(writer, &text)?;
        }
        Ok(())
    }

    fn write_invitations(&self, writer: &mut dyn Write) -> io::Result<()> {
        if self.tenant_invitations.is_empty() {
            return Ok(());
        }

        let text = tr!(
            "These tenants' phones must join again. Send each its link, and confirm it with: \
             wattle invite NAME --code CODE"
        );
        paragraph(writer, &text)?;
        for invitation in &self.tenant_invitations {
            writeln!(
                writer,
                "  {}  {}",
                one_line(&invitation.name),
                invitation.url
            )?;
        }
        Ok(())
    }

    fn write_practice(&self, writer: &mut dyn Write) -> io::Result<()> {
        let readings = shown::path(self.folder.join(READINGS_FILE));
        paragraph(
            writer,
            &tr!("A practice park is running, with a warehouse, a mill and a cafe."),
        )?;
        line(
            writer,
            &tr!(
                "Edit its first day's readings, and run: wattle reading import {}",
                readings
            ),
        )?;
        line(
            writer,
            &tr!(
                "To discard the park, stop it and delete {}",
                shown::path(&self.folder)
            ),
        )
    }
}

impl BackupSummary {
    fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        let folder = shown::path(&self.folder);
        if !self.is_current {
            return line(writer, &tr!("The backup in {} is not current.", folder));
        }

        let restore = if self.needs_sudo {
            tr!(
                "To restore the backup: sudo wattle setup --restore {} --service",
                folder
            )
        } else {
            tr!("To restore the backup: wattle setup --restore {}", folder)
        };
        line(writer, &restore)?;
        if self.is_on_same_disk {
            let text = tr!("It is on the park's own disk. Choose a safer directory with --backup.");
            paragraph(writer, &text)?;
        }
        if !self.unencrypted_keys.is_empty() {
            let text = tr!(
                "It lacks the keys without a passphrase, so save them yourself: {}",
                self.unencrypted_keys.join(", ")
            );
            paragraph(writer, &text)?;
        }
        Ok(())
    }
}

impl RestoreSummary {
    fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        let text = tr!(
            "The restored data reaches up to {}. Enter again what came later, such as payments. \
             The office's browser lists its own lost entries, if it still has access.",
            minute_text(self.until_ms, UTC_OFFSET_MINUTES)
        );
        paragraph(writer, &text)?;
        line(
            writer,
            &tr!("Send the regulator this ID of the restore: {}", self.id),
        )?;
        if !self.is_finished {
            let text = tr!("Payouts and month close wait until you run: wattle recovery finish");
            line(writer, &text)?;
        }
        Ok(())
    }
}
