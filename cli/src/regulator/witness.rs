//! `wattle witness …`: runs a witness for parks' logs, and queries one.

pub(crate) mod args;
mod recover;

use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_client::witness::{WitnessClient, WitnessError};
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, SignatureType, VerifierKey, check_name};
use wattle_formats::log::policy::Policy;
use wattle_formats::log::proof::prove_consistency;
use wattle_formats::log::tiles::TileHashes;
use wattle_formats::log::witness::{AddCheckpoint, log_id, origin_of};
use wattle_witness::config::Config;
use wattle_witness::reload;
use wattle_witness::server::Server;
use wattle_words::table::Table;

use crate::shared::client::trust;
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use args::WitnessCommand;

/// The key that cosigns.
const KEY_FILE: &str = "witness.pem";

/// The configuration file for `wattle witness run`.
const CONFIG_FILE: &str = "witness.toml";

/// The folder of policies.
const LOGS_FOLDER: &str = "logs";

/// The directory of the checkpoints that the witness has accepted.
const STATE_FOLDER: &str = "state";

/// A new witness.
#[derive(Debug, Serialize)]
struct NewWitness {
    name: String,
    vkey: String,
    config: PathBuf,
    logs: Vec<String>,
}

/// What was fetched.
#[derive(Debug, Serialize)]
struct FetchedCheckpoint {
    file: PathBuf,
    size: u64,
    from: Option<u64>,
}

pub(crate) fn run(
    command: &WitnessCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        WitnessCommand::Init {
            name,
            policies,
            listen,
        } => init(name, policies, *listen, settings, output),
        WitnessCommand::Run { config } => serve(config),
        WitnessCommand::Recover {
            config,
            export,
            accept_recovery,
        } => recover::run(config, export, *accept_recovery, output),
        WitnessCommand::Status { witness_url } => status(witness_url, settings, output),
        WitnessCommand::Fetch {
            witness_url,
            from,
            out,
        } => fetch(witness_url, *from, out, settings, output),
    }
}

fn init(
    name: &str,
    policies: &[PathBuf],
    listen: SocketAddr,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let data_dir = settings.data_dir()?;
    check_name(name).map_err(|error| {
        Failure::of(
            Exit::Usage,
            &error,
            tr!("use a name such as witness.example/w1"),
        )
    })?;
    let read = policies.iter().map(|path| read_policy(path));
    let texts = read.collect::<Result<Vec<_>, Failure>>()?;
    let passphrase_file = settings.passphrase_file.as_deref();
    let passphrase = passphrase_file.map(secret::from_file).transpose()?;
    folder::create(data_dir)?;
    folder::must_be_new(data_dir, &[KEY_FILE, CONFIG_FILE, LOGS_FOLDER])?;
    let logs = data_dir.join(LOGS_FOLDER);
    folder::create(&logs)?;
    for (origin, text) in &texts {
        let path = logs.join(format!("{}.policy", log_id(origin)));
        folder::write_new(&path, text.as_bytes(), false)?;
    }
    let passphrase_text = passphrase.as_ref().map(|text| text.as_str());
    let key = secret::generate(&data_dir.join(KEY_FILE), passphrase_text)?;
    let vkey = VerifierKey::new(name, SignatureType::Cosignature, key.public());
    let vkey = vkey.map_err(|error| Failure::of(Exit::Failure, &error, tr!("try again")))?;
    let absolute = |path: &Path| {
        std::path::absolute(path)
            .map_err(|error| Failure::file("find the passphrase file", path, &error))
    };
    let config = Config {
        name: name.to_owned(),
        key: KEY_FILE.into(),
        passphrase_file: passphrase_file.map(absolute).transpose()?,
        listen,
        state: STATE_FOLDER.into(),
        logs: LOGS_FOLDER.into(),
    };
    let text = toml::to_string(&config)
        .map_err(|error| Failure::of(Exit::Failure, &error, tr!("use UTF-8 paths")))?;
    let text =
        format!("# Witness configuration. Paths are relative to this file's directory.\n{text}");
    let path = data_dir.join(CONFIG_FILE);
    folder::write_new(&path, text.as_bytes(), true)?;
    let made = NewWitness {
        name: name.to_owned(),
        vkey: vkey.to_string(),
        config: path.clone(),
        logs: texts.into_iter().map(|(origin, _)| origin).collect(),
    };
    output.print(&made, |writer| writeln!(writer, "{}", made.vkey))?;
    if made.logs.is_empty() {
        inform!(
            "{}",
            tr!(
                "No ledger is configured yet. Add each park's policy to {} as a *.policy file.",
                logs.display()
            )
        );
    }
    inform!(
        "{}",
        tr!(
            "Start the witness: wattle witness run --config {0}\nThen add this to node.toml on \
             each park's nodes:\n\n[[witness]]\nurl = \"http://{listen}\"\nvkey = \"{1}\"",
            wattle_words::shown::path(&path),
            made.vkey,
            listen
        )
    );
    Ok(())
}

/// Reads a policy, which must cover exactly one log. Returns that log's origin and the policy's
/// text.
fn read_policy(path: &Path) -> Result<(String, String), Failure> {
    let policy = crate::shared::exports::verified::read_policy(path)?;
    match origin_of(&policy) {
        Some(origin) => Ok((origin.to_owned(), Policy::to_string(&policy))),
        None => Err(Failure::usage(
            tr!(
                "policy {} must contain the keys of exactly one ledger",
                path.display()
            ),
            tr!("get one policy per ledger from the park's administrator"),
        )),
    }
}

fn serve(path: &Path) -> Result<(), Failure> {
    let next = &tr!("check the configuration and the files that it refers to");
    let config = Config::load(path).map_err(|error| Failure::of(Exit::Failure, &error, next))?;
    let witness = config
        .witness()
        .map_err(|error| Failure::of(Exit::Failure, &error, next))?;
    let name = witness.vkey().name().to_owned();
    let status = witness.status();
    let failed = |error: std::io::Error| {
        let what = tr!("cannot listen on {0}: {error}", config.listen, error);
        let next = tr!("change `listen`, or stop the process that uses this address");
        Failure::new(Exit::Failure, what, next)
    };
    let server = Server::bind(config.listen, witness).map_err(failed)?;
    let address = server.address().map_err(failed)?;
    // A closed standard error must not stop the witness.
    let say = |line: String| {
        let _ = writeln!(io::stderr(), "{line}");
    };
    let count = status.logs.len();
    say(format!(
        "witness {name} of {count} logs listens on http://{address}"
    ));
    for log in &status.logs {
        let size = log.size.map(|size| size.to_string());
        let size = size.unwrap_or_else(|| "nothing yet".to_owned());
        say(format!("  {}: cosigned {size}", log.origin));
    }
    let watched = reload::watch(config, server.witness());
    watched.map_err(|error| {
        let what = tr!("cannot watch the policies: {error}", error);
        Failure::new(Exit::Failure, what, tr!("raise the process's thread limit"))
    })?;
    server.run()
}

fn status(url: &str, settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let status = client(url, settings)?.status().map_err(failure)?;
    let mut table = Table::of([
        tr!("log"),
        tr!(">size"),
        tr!("time" => "cosigned"),
        tr!(">contradictions"),
    ]);
    for log in &status.logs {
        let or_none = |text: Option<String>| text.unwrap_or_else(|| tr!("never"));
        table.row(vec![
            log.origin.clone(),
            log.size
                .map_or_else(|| "-".to_owned(), |size| size.to_string()),
            or_none(log.cosigned_at.map(wattle_words::moment::seconds_text)),
            log.contradictions.to_string(),
        ]);
    }
    output.print(&status, |writer| {
        writeln!(writer, "{}", status.vkey)?;
        table.write(writer, &tr!("no ledger is configured"))
    })
}

fn fetch(
    url: &str,
    from: Option<u64>,
    out: &Path,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let node = settings.client()?;
    let origin = node.status()?.origin;
    let text = client(url, settings)?
        .checkpoint(&origin)
        .map_err(failure)?;
    let text = text.ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!(
                "the witness has not cosigned a checkpoint of {origin}",
                origin
            ),
            tr!(
                "check that the witness has this park's policy in logs/, and that a node is \
                 configured to use it"
            ),
        )
    })?;
    let malformed = |error: &dyn std::error::Error| {
        Failure::of(
            Exit::Failure,
            error,
            tr!("the response is not a checkpoint, so check --witness-url"),
        )
    };
    let note = Note::parse(text.as_bytes()).map_err(|error| malformed(&error))?;
    let size = Checkpoint::parse(note.text())
        .map_err(|error| malformed(&error))?
        .size();
    let old = from.filter(|from| *from < size);
    let bytes = match old {
        None => text,
        Some(old) => {
            let mut reader = TileHashes::new(size, |path| node.tile(path));
            let proof = prove_consistency(&mut reader, old, size).map_err(|error| {
                Failure::of(
                    Exit::Failure,
                    &error,
                    tr!("use a node that has caught up with the witnessed checkpoint"),
                )
            })?;
            let request = AddCheckpoint::new(old, proof, note);
            request.map_err(|error| malformed(&error))?.to_string()
        }
    };
    folder::write_new(out, bytes.as_bytes(), false)?;
    let fetched = FetchedCheckpoint {
        file: out.to_owned(),
        size,
        from: old,
    };
    output.print(&fetched, |writer| {
        writeln!(
            writer,
            "{}",
            tr!(
                "the witness has cosigned {size} entries; written to {0}",
                out.display(),
                size
            )
        )
    })
}

fn client(url: &str, settings: &Settings) -> Result<WitnessClient, Failure> {
    let trust = trust::of_external_server(settings.ca.as_deref())?;
    Ok(WitnessClient::new(
        url,
        settings.timeout,
        &trust,
        settings.proxy.as_ref(),
    )?)
}

fn failure(error: WitnessError) -> Failure {
    let exit = match &error {
        WitnessError::Unreachable { .. } => Exit::Unreachable,
        _ => Exit::Failure,
    };
    Failure::of(exit, &error, tr!("check --witness-url"))
}
