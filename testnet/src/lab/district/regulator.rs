//! Runs `wattle region`.

use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context, ensure};
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;

use super::plan::Calendar;
use crate::harness::park::stat_time;

/// Exit codes of a finished run: no finding, a finding, and a park whose status is unknown.
const FINISHED: [Option<i32>; 3] = [Some(0), Some(5), Some(6)];

pub(super) struct Regulator<'a> {
    pub(super) wattle: &'a Path,
    pub(super) calendar: &'a Calendar,
    pub(super) roster: PathBuf,
    /// Holds this regulator's store and published site.
    pub(super) home: PathBuf,
}

pub(super) struct Outcome {
    pub(super) json: Value,
    /// Of the command and all its child processes, according to the kernel.
    pub(super) cpu_s: f64,
}

impl Regulator<'_> {
    pub(super) fn store(&self) -> PathBuf {
        self.home.join("store")
    }

    fn command(&self, verb: &str, day: u64) -> anyhow::Result<Command> {
        let mut command = Command::new(self.wattle);
        command.args([
            "region",
            verb,
            "--json",
            "--now",
            &self.calendar.clock(day)?,
        ]);
        command
            .arg("--roster")
            .arg(&self.roster)
            .arg("--store")
            .arg(self.store());
        command.env("WATTLE_DATA_DIR", &self.home);
        Ok(command)
    }

    pub(super) fn sync(&self, day: u64, options: &[&str]) -> anyhow::Result<Outcome> {
        finish(self.command("sync", day)?.args(options))
    }

    pub(super) fn publish(&self, day: u64) -> anyhow::Result<Outcome> {
        finish(
            self.command("publish", day)?
                .arg("--out")
                .arg(self.home.join("site")),
        )
    }

    pub(super) fn summary(&self) -> anyhow::Result<Value> {
        Ok(serde_json::from_slice(&fs::read(
            self.home.join("site/summary.json"),
        )?)?)
    }

    pub(super) fn sync_twice_at_once(&self, day: u64) -> anyhow::Result<()> {
        thread::scope(|scope| {
            let duplicate = scope.spawn(|| self.sync(day, &[]));
            self.sync(day, &[])?;
            duplicate
                .join()
                .expect("running a command does not panic")
                .map(drop)
        })
    }

    /// Sends SIGKILL to a sync and its job as soon as it starts to store a park's archive.
    pub(super) fn kill_while_writing(&self, day: u64, park: &str) -> anyhow::Result<()> {
        let archive = self.store().join("parks").join(park).join("archive");
        let files = || fs::read_dir(&archive).map(Iterator::count);
        let before = files()?;
        let mut command = self.command("sync", day)?;
        command
            .args(["--jobs", "1"])
            .process_group(0)
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let mut child = command.spawn()?;
        while files()? == before {
            ensure!(
                child.try_wait()?.is_none(),
                "the sync stored nothing for {park}"
            );
            thread::sleep(Duration::from_micros(200));
        }
        kill_process_group(Pid::from_child(&child), Signal::KILL)?;
        ensure!(
            child.wait()?.signal().is_some(),
            "the sync ended before it could be killed"
        );
        Ok(())
    }
}

fn finish(command: &mut Command) -> anyhow::Result<Outcome> {
    let before = children_cpu_s()?;
    let output = command
        .output()
        .with_context(|| format!("cannot run {command:?}"))?;
    ensure!(
        FINISHED.contains(&output.status.code()),
        "{command:?} failed:\n{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(Outcome {
        json: serde_json::from_slice(&output.stdout)?,
        cpu_s: children_cpu_s()? - before,
    })
}

/// `cutime` plus `cstime` of proc_pid_stat(5), which counts hundredths of a second.
fn children_cpu_s() -> anyhow::Result<f64> {
    let time = stat_time(std::process::id(), 13);
    Ok(time.context("cannot read the CPU time")?.as_secs_f64())
}
