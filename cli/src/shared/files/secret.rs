//! Key files and their passphrases. A passphrase comes from a file or the terminal, never from a
//! flag or the environment, where other programs could see it.

use std::cell::RefCell;
use std::fs;
use std::io::{self, IsTerminal as _, Write as _};
use std::path::Path;
use std::sync::Once;

use tr::tr;
use wattle_client::keyfile::{self, KeyFileError};
use wattle_client::system;
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_words::text::printable;
use zeroize::Zeroizing;

use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::{messages, question};

/// A passphrase with fewer bytes is very short. A Chinese character has three.
const PASSPHRASE_BYTES_MIN: usize = 8;

pub(crate) fn make(
    settings: &Settings,
    path: &Path,
    no_passphrase: bool,
) -> Result<SigningKey, Failure> {
    folder::must_be_absent(
        path,
        tr!("choose another file with --key, or replace this key: wattle key rotate"),
    )?;
    let passphrase = new_passphrase(settings, no_passphrase)?;
    if let Some(parent) = path
        .parent()
        .filter(|parent| !parent.as_os_str().is_empty())
    {
        folder::create(parent)?;
    }
    let passphrase = passphrase.as_ref().map(|text| text.as_str());
    Ok(generate(path, passphrase)?)
}

/// Saves a new key, and warns if other users may be able to read it.
pub(crate) fn generate(path: &Path, passphrase: Option<&str>) -> Result<SigningKey, KeyFileError> {
    keyfile::generate(path, passphrase).inspect(|_| warn_if_exposed(path))
}

/// Warns only of a command's first such key, because an import saves hundreds in one directory.
pub(crate) fn warn_if_exposed(path: &Path) {
    static WARNING: Once = Once::new();
    if !system::is_private(path) {
        WARNING.call_once(|| {
            let text = tr!(
                "other users of this computer may be able to read {}. Keep keys in your own user \
                 directory, or on a removable disk that you lock away.",
                path.display()
            );
            inform!("{}", tr!("warning: {}", printable(&text)));
        });
    }
}

/// Keeps the file of a replaced key under another name. Without the key, the file's hash
/// gives that name.
pub(crate) fn set_aside(path: &Path, old: Option<&SigningKey>) -> Result<(), Failure> {
    let name = match old {
        Some(old) => old.public().to_string(),
        None => sha256(&[&Zeroizing::new(folder::read(path)?)[..]]).to_string(),
    };
    let kept = path.with_added_extension(format!("old-{}", &name[..8]));
    folder::rename(path, &kept)?;
    inform!(
        "{}",
        tr!("the old key's file was saved as {}", kept.display())
    );
    Ok(())
}

thread_local! {
    /// The passphrase that is tried first. An import opens one key per meter, and asks only once.
    static LAST_PASSPHRASE: RefCell<Option<Zeroizing<String>>> = const { RefCell::new(None) };
}

/// Reads a private key, and asks for its passphrase only where it is encrypted.
pub(crate) fn read_key(settings: &Settings, path: &Path) -> Result<SigningKey, Failure> {
    let file = folder::read(path).ok().map(Zeroizing::new);
    let hash = file.map(|bytes| sha256(&[&bytes[..]]));
    if let Some((_, key)) = settings.unlocked.get().filter(|(of, _)| Some(*of) == hash) {
        return Ok(key.clone());
    }
    if let Some(key) =
        LAST_PASSPHRASE.with_borrow(|last| keyfile::read(path, Some(last.as_ref()?)).ok())
    {
        return Ok(key);
    }
    let passphrase = of_key(settings, path)?;
    let key = keyfile::read(path, passphrase.as_ref().map(|text| text.as_str()));
    let key = key.map_err(
        |error| match (&error, path.parent().and_then(repair_remedy)) {
            (KeyFileError::WrongPassphrase { .. } | KeyFileError::NotAKey { .. }, Some(next)) => {
                Failure::from(error).with_next(next)
            }
            _ => error.into(),
        },
    )?;
    if passphrase.is_some() && settings.passphrase_file.is_none() {
        LAST_PASSPHRASE.set(passphrase);
    }
    if let Some(hash) = hash {
        settings.unlocked.get_or_init(|| (hash, key.clone()));
    }
    Ok(key)
}

/// The next step if setup backs up this directory's keys. Damage looks like another passphrase or
/// another key.
pub(crate) fn repair_remedy(directory: &Path) -> Option<String> {
    directory.join(SETUP_FILE).exists().then(|| {
        tr!("if this key used to work, its file may be damaged. Repair it with: wattle setup")
    })
}

/// The passphrase of a key file, or `None` if the file is not encrypted.
pub(crate) fn of_key(
    settings: &Settings,
    path: &Path,
) -> Result<Option<Zeroizing<String>>, Failure> {
    if !keyfile::is_encrypted(path)? {
        return Ok(None);
    }
    if let Some(file) = &settings.passphrase_file {
        return from_file(file).map(Some);
    }
    let opens = |last: &Zeroizing<String>| keyfile::read_pem(path, Some(last)).is_ok();
    if let Some(last) = LAST_PASSPHRASE.with_borrow(Clone::clone).filter(opens) {
        return Ok(Some(last));
    }

    let question = tr!("Passphrase for {}: ", path.display());
    let needed = || KeyFileError::PassphraseNeeded {
        path: path.to_owned(),
    };
    let typed = ask(settings, &question).ok_or_else(needed)?;
    LAST_PASSPHRASE.set(LAST_PASSPHRASE.take().or(Some(typed.clone())));
    Ok(Some(typed))
}

/// The passphrase for new keys, or `None` with `--no-passphrase`.
pub(crate) fn new_passphrase(
    settings: &Settings,
    no_passphrase: bool,
) -> Result<Option<Zeroizing<String>>, Failure> {
    if no_passphrase {
        return Ok(None);
    }
    let is_doubtful =
        |it: &str| settings.questions_short_passphrase && it.len() < PASSPHRASE_BYTES_MIN;
    let doubt = tr!("This passphrase is so short that whoever gets a backup can guess it.");
    if let Some(file) = &settings.passphrase_file {
        let passphrase = from_file(file)?;
        if is_doubtful(&passphrase) {
            eprintln!("{}", tr!("warning: {}", doubt));
        }
        return Ok(Some(passphrase));
    }

    let missing = || {
        // Setup backs its keys up, so it has no --no-passphrase.
        let remedy = if settings.questions_short_passphrase {
            tr!("specify --passphrase-file FILE, or run the command in a terminal")
        } else {
            tr!(
                "specify --passphrase-file FILE or --no-passphrase, or run the command in a \
                 terminal"
            )
        };
        Failure::usage(tr!("no passphrase was provided for the new key"), remedy)
    };
    let first = ask(settings, &tr!("New passphrase: ")).ok_or_else(missing)?;
    if first.is_empty() {
        let remedy = if settings.questions_short_passphrase {
            tr!("enter a passphrase")
        } else {
            tr!("enter a passphrase, or specify --no-passphrase")
        };
        let what = tr!("the passphrase is empty, so no key was created");
        return Err(Failure::usage(what, remedy));
    }
    // The terminal sent another encoding, so the same passphrase would not open the key elsewhere.
    if first.contains(char::REPLACEMENT_CHARACTER) {
        return Err(Failure::usage(
            tr!("the terminal did not send the passphrase as UTF-8, so no key was created"),
            tr!("set the terminal's encoding to UTF-8, or use only ASCII characters"),
        ));
    }
    let question = format!("{doubt} {}", tr!("Use it anyway?"));
    let consent = || question::ask_yes_no(settings, &question);
    if is_doubtful(&first) && messages::shown(consent) == Some(false) {
        return new_passphrase(settings, no_passphrase);
    }

    let second = ask(settings, &tr!("Confirm passphrase: ")).ok_or_else(missing)?;
    if *first != *second {
        return Err(Failure::new(
            Exit::Failure,
            tr!("the passphrases do not match"),
            tr!("try again (no key was created)"),
        ));
    }
    LAST_PASSPHRASE.set(LAST_PASSPHRASE.take().or(Some(first.clone())));
    Ok(Some(first))
}

fn ask(settings: &Settings, question: &str) -> Option<Zeroizing<String>> {
    if settings.no_input {
        return None;
    }

    // The library writes UTF-8 under any code page. The standard streams write Unicode instead.
    let answer = if io::stderr().is_terminal() {
        eprint!("{question}");
        rpassword::read_password()
    } else if io::stdout().is_terminal() {
        print!("{question}");
        io::stdout()
            .flush()
            .and_then(|()| rpassword::read_password())
    } else {
        rpassword::prompt_password(question)
    };
    answer.ok().map(Zeroizing::new)
}

/// The first line of a file that only its owner may read.
pub(crate) fn from_file(path: &Path) -> Result<Zeroizing<String>, Failure> {
    let failed = |error| Failure::file("read the passphrase file", path, &error);
    if let Some(mode) = system::shared_mode(&fs::metadata(path).map_err(failed)?) {
        let path = wattle_words::shown::path(path);
        let what = tr!(
            "passphrase file {path} is accessible to other users (mode {mode})",
            path,
            mode = format!("{mode:03o}")
        );
        return Err(Failure::new(
            Exit::Failure,
            what,
            tr!("chmod 600 {path}", path),
        ));
    }
    keyfile::read_passphrase(path).map_err(failed)
}
