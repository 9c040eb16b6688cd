//! The scripts that fit a release to older Linux systems.

use std::fs;
use std::process::{Command, Output};

fn bash(script: &str, argument: impl AsRef<std::ffi::OsStr>) -> Output {
    Command::new("bash")
        .args(["-c", script, "test"])
        .arg(argument)
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../packaging"))
        .output()
        .unwrap()
}

#[test]
fn system_call_filter_is_omitted_only_below_systemd_239() {
    let units = tempfile::tempdir().unwrap();
    let drop_in_for = |version: &str| {
        let script = format!(
            "systemctl() {{ echo 'systemd {version}'; }}; . services/wattled.units \"$1\" wattled"
        );
        assert!(bash(&script, units.path()).status.success());
        fs::read_to_string(units.path().join("wattled.service.d/old-systemd.conf")).ok()
    };

    for old in ["229", "238"] {
        assert!(drop_in_for(old).unwrap().contains("\nSystemCallFilter=\n"));
        assert_eq!(drop_in_for("239 (239-82.el8)"), None);
    }
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[test]
fn release_rejects_a_program_that_needs_a_newer_glibc() {
    let rejected = bash(
        "./check-glibc 2.2 \"$1\"",
        env!("CARGO_BIN_EXE_wattle-testnet"),
    );
    assert_eq!(rejected.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&rejected.stderr).contains("needs glibc 2."));
}
