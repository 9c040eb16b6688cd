//! Reloads the policy directory periodically, so that a park's voters can change without restarting
//! its witnesses.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use crate::config::Config;
use crate::witness::{Witness, chain, log_line};

/// How often the directory is read.
const RELOAD_INTERVAL: Duration = Duration::from_secs(5);

/// Starts a thread that reloads the policies and logs each change. An invalid policy is logged once
/// and changes nothing.
///
/// # Errors
/// If the thread cannot be started.
pub fn watch(config: Config, witness: Arc<Witness>) -> io::Result<()> {
    let thread = std::thread::Builder::new().name("policies".to_owned());
    thread.spawn(move || {
        let mut said = None;
        loop {
            std::thread::sleep(RELOAD_INTERVAL);
            said = reload_once(&config, &witness, said);
        }
    })?;
    Ok(())
}

/// Reloads the policies once and returns any error, which is logged unless it equals `said`.
fn reload_once(config: &Config, witness: &Witness, said: Option<String>) -> Option<String> {
    let policies = config.policies().map_err(|error| chain(&error));
    let taken = policies.and_then(|policies| {
        witness
            .take_policies(policies)
            .map_err(|error| chain(&error))
    });
    match taken {
        Ok(origins) => {
            for origin in origins {
                log_line(format_args!("{origin}: new trust policy loaded"));
            }
            None
        }
        Err(wrong) => {
            if said.as_ref() != Some(&wrong) {
                log_line(format_args!("keeping the previous trust policies: {wrong}"));
            }
            Some(wrong)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::path::Path;

    fn config(folder: &Path) -> Config {
        let made = wattle_client::keyfile::generate(&folder.join("witness.pem"), None);
        made.unwrap();
        fs::create_dir(folder.join("logs")).unwrap();
        let text = "name = \"w\"\nkey = \"witness.pem\"\nlisten = \"127.0.0.1:0\"\n\
                    state = \"state\"\nlogs = \"logs\"\n";
        let path = folder.join("witness.toml");
        fs::write(&path, text).unwrap();
        Config::load(&path).unwrap()
    }

    #[test]
    fn invalid_policy_file_is_reported_and_changes_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let config = config(folder.path());
        let witness = config.witness().unwrap();
        assert_eq!(reload_once(&config, &witness, None), None);
        fs::write(folder.path().join("logs/a.policy"), "nonsense\n").unwrap();
        let wrong = reload_once(&config, &witness, None);
        assert!(wrong.as_ref().unwrap().contains("a.policy"), "{wrong:?}");
        assert_eq!(reload_once(&config, &witness, wrong.clone()), wrong);
        fs::remove_file(folder.path().join("logs/a.policy")).unwrap();
        assert_eq!(reload_once(&config, &witness, wrong), None);
        assert!(witness.status().logs.is_empty());
    }
}
