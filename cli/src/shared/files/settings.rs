//! Resolves settings from the global flags, the environment and the defaults.

use std::cell::Cell;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use clap::Args as ClapArgs;
use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::{Client, Proxy, durable};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::saved_text;

use crate::shared::client::trust;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::language::Language;

/// The folder of signed events that have no outcome yet.
pub(crate) const OUTBOX_FOLDER: &str = "outbox";

/// Options accepted by every command.
#[derive(Debug, Clone, Default, ClapArgs)]
#[command(next_help_heading = "Global options")]
pub(crate) struct GlobalArgs {
    /// Node API address, such as https://10.0.0.1:8080; repeat to try several in order
    #[arg(long, global = true, value_name = "URL")]
    pub(crate) url: Vec<String>,

    /// Trust only these CA certificates (PEM) for https:// addresses
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) ca: Option<PathBuf>,

    /// Connect through this HTTP proxy [default: WATTLE_PROXY; HTTPS_PROXY is not used]
    #[arg(long, global = true, value_name = "URL")]
    pub(crate) proxy: Option<String>,

    /// Directory for keys, the pinned park and the outbox
    #[arg(long, global = true, value_name = "DIR")]
    pub(crate) data_dir: Option<PathBuf>,

    /// Private signing key (PKCS#8 PEM)
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,

    /// Read the key passphrase from the first line of this file
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) passphrase_file: Option<PathBuf>,

    /// Disable interactive prompts
    #[arg(long, global = true)]
    pub(crate) no_input: bool,

    /// Time to wait for each response, and for an event to be recorded
    #[arg(long, global = true, value_name = "SECONDS", default_value_t = 10,
        value_parser = clap::value_parser!(u64).range(1..=3600))]
    pub(crate) timeout: u64,

    /// Output language; JSON is not translated [default: WATTLE_LANG, or the locale]
    #[arg(long, global = true, value_enum, value_name = "LANGUAGE")]
    pub(crate) lang: Option<Language>,

    /// Show the details behind a report's answer
    #[arg(long, global = true)]
    pub(crate) verbose: bool,

    /// Print JSON: energy in Wh, prices in micro-yuan per kWh, money in nano-yuan
    #[arg(long, global = true)]
    pub(crate) json: bool,
}

const LOGIN_FILE: &str = "login.toml";
/// The copy of the certificates that were given at login.
const LOGIN_CA_FILE: &str = "login-ca.crt";

/// What `wattle login` saves in the data directory.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Login {
    urls: Vec<String>,
    /// Applies only when the saved addresses are used.
    ca: Option<PathBuf>,
}

/// Settings of every command.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    urls: Vec<String>,
    /// The CA certificates given with `--ca` or `WATTLE_CA`.
    pub(crate) ca: Option<PathBuf>,
    /// The proxy for all connections.
    pub(crate) proxy: Option<Proxy>,
    data_dir: Option<PathBuf>,
    /// The key file given with `--key`.
    pub(crate) key: Option<PathBuf>,
    /// Where the passphrase is read from.
    pub(crate) passphrase_file: Option<PathBuf>,
    /// Whether prompts are disabled.
    pub(crate) no_input: bool,
    /// Whether a very short new passphrase is questioned.
    pub(crate) questions_short_passphrase: bool,
    /// How long to wait for an outcome.
    pub(crate) timeout: Duration,
    /// Loaded on demand, so that a damaged file does not affect offline commands.
    login: OnceLock<Login>,
    /// The first key that was read and the hash of its file, to avoid a second passphrase prompt.
    pub(crate) unlocked: OnceLock<(Hash, SigningKey)>,
    /// The key that signed an action from which others can follow.
    pub(crate) signer: OnceLock<SigningKey>,
}

impl Settings {
    /// Flags take precedence over the environment, which takes precedence over the defaults.
    pub(crate) fn resolve(
        global: &GlobalArgs,
        env: impl Fn(&str) -> Option<OsString>,
    ) -> Result<Settings, Failure> {
        let env = |name: &str| env(name).filter(|value| !value.is_empty());
        let urls = if global.url.is_empty() {
            let listed = env("WATTLE_URL").unwrap_or_default();
            let listed = listed.into_string().map_err(|_| {
                Failure::usage(
                    tr!("WATTLE_URL is not valid UTF-8"),
                    tr!("set it to an address such as https://10.0.0.1:8080"),
                )
            })?;
            let urls = listed
                .split(',')
                .map(str::trim)
                .filter(|url| !url.is_empty());
            urls.map(str::to_owned).collect()
        } else {
            global.url.clone()
        };
        let default_dir = || Some(wattle_client::system::data_home(env)?.join("wattle"));
        let path = |flag: &Option<PathBuf>, name: &str| {
            flag.clone().or_else(|| env(name).map(PathBuf::from))
        };
        // HTTPS_PROXY is usually set for the internet, and could not reach nodes on the LAN.
        let inherited = env("WATTLE_PROXY").map(|url| url.to_string_lossy().into_owned());
        let proxy = global.proxy.clone().or(inherited);
        let proxy = proxy.filter(|url| !url.is_empty()).map(|url| {
            // The value may contain a password, so the error does not repeat it.
            Proxy::parse(&url).ok_or_else(|| {
                Failure::usage(
                    tr!("invalid proxy: expected http://[USER:PASSWORD@]HOST:PORT"),
                    tr!("correct --proxy or WATTLE_PROXY"),
                )
            })
        });
        Ok(Settings {
            urls,
            login: OnceLock::new(),
            unlocked: OnceLock::new(),
            signer: OnceLock::new(),
            proxy: proxy.transpose()?,
            ca: path(&global.ca, "WATTLE_CA"),
            data_dir: path(&global.data_dir, "WATTLE_DATA_DIR").or_else(default_dir),
            key: global.key.clone(),
            passphrase_file: path(&global.passphrase_file, "WATTLE_PASSPHRASE_FILE"),
            no_input: global.no_input,
            questions_short_passphrase: false,
            timeout: Duration::from_secs(global.timeout),
        })
    }

    /// The nodes' addresses.
    pub(crate) fn urls(&self) -> Result<&[String], Failure> {
        let urls = self.login()?.map_or(&self.urls, |login| &login.urls);
        if urls.is_empty() {
            return Err(Failure::usage(
                tr!("no node address is configured"),
                tr!("run wattle login https://HOST:PORT, or use --url or WATTLE_URL"),
            ));
        }
        Ok(urls)
    }

    /// The saved login, unless `--url` or `WATTLE_URL` overrides it.
    fn login(&self) -> Result<Option<&Login>, Failure> {
        if !self.urls.is_empty() {
            return Ok(None);
        }
        let path = self.data_dir.as_ref().map(|dir| dir.join(LOGIN_FILE));
        let Some(path) = path.filter(|path| self.login.get().is_none() && path.exists()) else {
            return Ok(self.login.get());
        };
        let invalid = |cause: &str| {
            let what = tr!("invalid settings file {0}: {1}", path.display(), cause);
            Failure::usage(what, tr!("run wattle login URL again"))
        };
        let text = saved_text::decode(folder::read(&path)?);
        let text = text.map_err(|error| invalid(&error.to_string()))?;
        let mut login: Login = toml::from_str(&text).map_err(|error| invalid(error.message()))?;

        // The given file counts while it exists, because its owner may renew it in place.
        let copy = path.with_file_name(LOGIN_CA_FILE);
        if login.ca.as_ref().is_some_and(|it| !it.exists()) && copy.exists() {
            login.ca = Some(copy);
        }
        Ok(Some(self.login.get_or_init(|| login)))
    }

    /// Under `sudo`, keeps a node's directory usable by its service.
    pub(crate) fn return_files_to_owner(&self) -> Result<(), Failure> {
        self.data_dir().map_or(Ok(()), |folder| {
            let returned = wattle_client::local::return_to_owner(folder);
            returned.map_err(|error| Failure::file("change the owner of", folder, &error))
        })
    }

    /// The same settings with other node addresses.
    pub(crate) fn with_urls(&self, urls: &[String]) -> Settings {
        Settings {
            urls: urls.to_vec(),
            ..self.clone()
        }
    }

    /// The same settings for the keys in another data directory, whatever `--key` names.
    pub(crate) fn in_directory(&self, path: &Path) -> Settings {
        Settings {
            data_dir: Some(path.to_owned()),
            key: None,
            login: OnceLock::new(),
            signer: OnceLock::new(),
            ..self.clone()
        }
    }

    /// Saves the addresses and the CA file as the defaults of the data directory.
    pub(crate) fn save_login(&self) -> Result<(), Failure> {
        let path = self.data_dir()?.join(LOGIN_FILE);
        if let Some(ca) = &self.ca {
            folder::replace(&path.with_file_name(LOGIN_CA_FILE), &folder::read(ca)?)?;
        }

        let save = || {
            let login = Login {
                urls: self.urls.clone(),
                ca: self.ca.as_ref().map(std::path::absolute).transpose()?,
            };
            let text = toml::to_string(&login).map_err(std::io::Error::other)?;
            durable::replace(&path, text.as_bytes())
        };
        save().map_err(|error| Failure::file("write", &path, &error))
    }

    /// Whether the addresses are the saved ones, and not those of a flag or variable.
    pub(crate) fn uses_login(&self) -> bool {
        self.urls.is_empty()
    }

    /// The settings of the saved login as it is now, whatever the flags say.
    pub(crate) fn with_saved_login(&self) -> Result<Settings, Failure> {
        let mut saved = Settings {
            login: OnceLock::new(),
            ..self.with_urls(&[])
        };
        saved.ca = self
            .ca
            .clone()
            .or(saved.login()?.and_then(|it| it.ca.clone()));
        Ok(saved)
    }

    /// A client that tries each configured node once.
    pub(crate) fn client(&self) -> Result<Client, Failure> {
        let client = self.client_of(self.urls()?)?.on_stale(warn_stale);
        if let Some(folder) = &self.data_dir
            && let Ok(genesis) = trust::read_genesis(&folder.join(trust::GENESIS_FILE))
        {
            client.follow_restores(genesis.park(), &folder.join(OUTBOX_FOLDER));
        }
        Ok(client)
    }

    /// A client with the timeout and the proxy, which trusts the operating system's CAs.
    pub(crate) fn connect(&self, urls: &[String]) -> Result<Client, Failure> {
        let client = Client::new(urls)?.with_proxy(self.proxy.clone());
        Ok(client.with_timeout(self.timeout))
    }

    /// A client for the park's nodes at these URLs.
    pub(crate) fn client_of(&self, urls: &[String]) -> Result<Client, Failure> {
        let client = self.connect(urls)?;
        let saved = self.login()?.and_then(|login| login.ca.as_deref());
        let ca = self.ca.as_deref().or(saved);
        let trust = if ca.is_none() && urls.iter().any(|url| url.starts_with("https:")) {
            trust::of_park(self.data_dir()?, &client)?
        } else {
            trust::of_external_server(ca)?
        };
        Ok(client.with_trust(trust))
    }

    /// A client for a server that is not one of the pinned park's nodes.
    pub(crate) fn external_client(&self, url: &str) -> Result<Client, Failure> {
        let client = self.connect(&[url.to_owned()])?;
        Ok(client.with_trust(trust::of_external_server(self.ca.as_deref())?))
    }

    /// The data directory, which may not exist yet.
    pub(crate) fn data_dir(&self) -> Result<&Path, Failure> {
        self.data_dir.as_deref().ok_or_else(|| {
            Failure::usage(
                tr!("cannot locate the data directory: HOME (LOCALAPPDATA on Windows) is not set"),
                tr!("specify --data-dir DIR"),
            )
        })
    }

    /// The path given with `--key`, or else `default_name` in the data directory.
    pub(crate) fn key_path(&self, default_name: &str) -> Result<PathBuf, Failure> {
        match &self.key {
            Some(path) => Ok(path.clone()),
            None => Ok(self.data_dir()?.join(default_name)),
        }
    }
}

/// Warns about stale data at most once a minute, because a command makes many requests.
fn warn_stale(url: &str, age_ms: u64) {
    thread_local!(static WARNED: Cell<Option<Instant>> = const { Cell::new(None) });
    if WARNED.get().is_none_or(|at| at.elapsed().as_secs() >= 60) {
        WARNED.set(Some(Instant::now()));
        let warning = tr!(
            "warning: {0} is out of sync with the park, and no current node responded. Its data \
             is {1} min old and may be outdated.",
            url,
            age_ms.div_ceil(60_000)
        );
        inform!("{warning}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve(global: &GlobalArgs, env: &[(&str, &str)]) -> Settings {
        let lookup = |name: &str| {
            let found = env.iter().find(|(key, _)| *key == name);
            found.map(|(_, value)| OsString::from(value))
        };
        Settings::resolve(global, lookup).unwrap()
    }

    #[test]
    fn flags_override_environment_variables_which_override_defaults() {
        let env = [
            ("WATTLE_URL", "http://a:1, http://b:2"),
            ("WATTLE_DATA_DIR", "/env"),
            ("XDG_DATA_HOME", "/xdg"),
            ("HOME", "/home/me"),
        ];
        let none = GlobalArgs::default();
        let settings = resolve(&none, &env);
        assert_eq!(settings.urls().unwrap(), ["http://a:1", "http://b:2"]);
        assert_eq!(settings.data_dir().unwrap(), Path::new("/env"));
        assert_eq!(
            resolve(&none, &env[2..]).data_dir().unwrap(),
            Path::new("/xdg/wattle")
        );
        assert_eq!(
            resolve(&none, &env[3..]).key_path("key.pem").unwrap(),
            Path::new("/home/me/.local/share/wattle/key.pem")
        );
        let flags = GlobalArgs {
            url: vec!["http://c:3".to_owned()],
            data_dir: Some("/flag".into()),
            ..GlobalArgs::default()
        };
        let settings = resolve(&flags, &env);
        assert_eq!(settings.urls().unwrap(), ["http://c:3"]);
        assert_eq!(settings.data_dir().unwrap(), Path::new("/flag"));
    }

    #[test]
    fn missing_setting_fails_only_when_it_is_used() {
        let settings = resolve(&GlobalArgs::default(), &[]);
        assert!(settings.urls().is_err());
        assert!(settings.data_dir().is_err());
    }
}
