//! Measures etcd on the same disk and cores, with its own benchmark command.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, bail};

use crate::harness::park::{Process, free_address, wait_for};
use std::time::Duration;

/// The timeout for the members to become healthy.
const READY_MAX: Duration = Duration::from_secs(60);

/// Writes a second that as many members of etcd commit under 500 clients, as `etcdctl check perf`
/// counts them for a minute. Both programs are looked for on the path.
///
/// # Errors
/// If there is no etcd, or it does not come up.
pub(super) fn writes_per_second(folder: &Path, members: u64) -> anyhow::Result<u64> {
    let url = || free_address().map(|address| format!("http://{address}"));
    let places = (0..members).map(|_| Ok((url()?, url()?)));
    let places: Vec<(String, String)> = places.collect::<anyhow::Result<_>>()?;
    let names = places.iter().enumerate();
    let cluster: Vec<String> = names
        .map(|(place, (_, peer))| format!("member-{place}={peer}"))
        .collect();
    let mut running = Vec::new();
    for (place, (client, peer)) in places.iter().enumerate() {
        let data = folder.join(format!("etcd-{place}"));
        let mut command = Command::new("etcd");
        command
            .args(["--name", &format!("member-{place}"), "--data-dir"])
            .arg(data)
            .args(["--listen-client-urls", client, "--advertise-client-urls"])
            .args([client, "--listen-peer-urls", peer])
            .args(["--initial-advertise-peer-urls", peer, "--initial-cluster"])
            .args([&cluster.join(","), "--log-level", "error"])
            // As long as Wattle's, so that neither loses its leader to a busy machine.
            .args(["--heartbeat-interval", "150", "--election-timeout", "1500"]);
        let member = Process::spawn(&mut command, &folder.join(format!("etcd-{place}.log")))
            .context("cannot start etcd; apt install etcd-server etcd-client")?;
        running.push(member);
    }
    let clients: Vec<&str> = places.iter().map(|(client, _)| client.as_str()).collect();
    let ask = |arguments: &[&str]| {
        Command::new("etcdctl")
            .args(["--endpoints", &clients.join(",")])
            .args(arguments)
            .env("ETCDCTL_API", "3")
            .output()
            .context("cannot run etcdctl; apt install etcd-client")
    };
    wait_for("etcd", READY_MAX, || {
        let health = ask(&["endpoint", "health"])?;
        Ok(health.status.success().then_some(()))
    })?;
    let checked = ask(&["check", "perf", "--load", "l"])?;
    let said = String::from_utf8_lossy(&checked.stdout).into_owned()
        + &String::from_utf8_lossy(&checked.stderr);
    let Some(rate) = rate(&said) else {
        bail!("etcdctl reported no throughput: {said}");
    };
    Ok(rate)
}

/// The number in `Throughput is 2005 writes/s` and in `Throughput too low: 2005 writes/s`.
fn rate(said: &str) -> Option<u64> {
    let line = said.lines().find(|line| line.contains("hroughput"))?;
    let words: Vec<&str> = line.split_whitespace().collect();
    let unit = words.iter().position(|word| word.starts_with("writes/s"))?;
    words.get(unit.checked_sub(1)?)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn throughput_is_parsed_from_passing_and_failing_output() {
        assert_eq!(
            rate("60s\nPASS: Throughput is 7998 writes/s\nPASS"),
            Some(7998)
        );
        let low = "FAIL: Throughput too low: 2005 writes/s\nFAIL: Slowest request";
        assert_eq!(rate(low), Some(2005));
        assert_eq!(rate("Error: context deadline exceeded"), None);
    }
}
