//! The shell's `demo` command, which asks the worker over a socket in the park's directory.

use std::env;
use std::io::{self, ErrorKind};
use std::net::Shutdown;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use clap::Subcommand;
use jiff::civil::Time;
use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_formats::registration::NodeId;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};

use super::park::{DemoPark, NODES};
use super::shell;
use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::park::{NodeProcess, wait_for};
use crate::harness::profile::{PARK_UTC_OFFSET_MINUTES, park_time};

/// Names the park's directory in the demo's shell.
pub(super) const DIRECTORY_VARIABLE: &str = "WATTLE_DEMO";
/// Both sides enter the directory and use this relative name, because a socket's path is limited
/// to 107 bytes.
const SOCKET: &str = "control";
/// How long a caller may take to send its request.
const REQUEST_MAX: Duration = Duration::from_secs(5);

/// The commands that work inside `demo --shell`.
#[derive(Debug, Subcommand, Serialize, Deserialize)]
pub(super) enum Request {
    /// In the shell: fast-forward the park's clock, with its meters running
    Advance {
        /// The next such time of day, such as 14:00, or a date [default: in one hour]
        time: Option<String>,
        /// The time of day on that date [default: 11:00]
        time_on_date: Option<String>,
    },
    /// In the shell: run to the month's end, approve it, and issue its bills
    Close,
    /// In the shell: kill a node, as a power cut would
    Kill {
        /// A node's number, or "leader"
        #[arg(default_value = "leader")]
        node: String,
    },
    /// In the shell: restart a killed node
    Restart {
        /// A node's number [default: all killed nodes]
        node: Option<u64>,
    },
    /// In the shell: print a new link to the pages of a running node
    Link {
        /// Sign in as this tenant [default: the park office]
        tenant: Option<String>,
    },
    /// List the commands of the shell
    Help,
}

/// Has the worker carry out a request, and returns its answer.
pub(super) fn send(request: &Request) -> anyhow::Result<String> {
    let directory = env::var_os(DIRECTORY_VARIABLE).with_context(|| {
        tr!(
            "this command works only in the demo's shell; open it with: wattle-testnet demo --shell"
        )
    })?;
    let connected = env::set_current_dir(directory).and_then(|()| UnixStream::connect(SOCKET));
    let stream = connected.with_context(|| tr!("the demo's park has stopped"))?;
    serde_json::to_writer(&stream, request)?;
    stream.shutdown(Shutdown::Write)?;
    let answer: Result<String, String> = serde_json::from_reader(&stream)?;
    answer.map_err(|error| anyhow!(error))
}

/// Whether the worker is ready for requests.
pub(super) fn is_listening(directory: &Path) -> bool {
    directory.join(SOCKET).exists()
}

/// The worker's end of the socket.
pub(super) struct Server(UnixListener);

impl Server {
    pub(super) fn bind(directory: &Path) -> anyhow::Result<Server> {
        env::set_current_dir(directory)?;
        let listener = UnixListener::bind(SOCKET).context("cannot create the control socket")?;
        listener.set_nonblocking(true)?;
        Ok(Server(listener))
    }

    /// Carries out one request, if any is waiting.
    pub(super) fn answer(&self, demo: &DemoPark) -> anyhow::Result<()> {
        let stream = match self.0.accept() {
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
            accepted => accepted?.0,
        };
        let exchange = || -> io::Result<()> {
            // On macOS, an accepted socket inherits the listener's mode.
            stream.set_nonblocking(false)?;
            stream.set_read_timeout(Some(REQUEST_MAX))?;
            let answer = carry_out(serde_json::from_reader(&stream)?, demo);
            let answer = answer.map_err(|error| format!("{error:#}"));
            Ok(serde_json::to_writer(&stream, &answer)?)
        };
        // A caller that was interrupted must not stop the park.
        let _ = exchange();
        Ok(())
    }
}

fn carry_out(request: Request, demo: &DemoPark) -> anyhow::Result<String> {
    match request {
        Request::Advance { time, time_on_date } => {
            let words = Vec::from_iter(time.into_iter().chain(time_on_date)).join(" ");
            advance(demo, Some(&words[..]).filter(|it| !it.is_empty()))
        }
        Request::Close => close(demo),
        Request::Kill { node } => kill(demo, &node),
        Request::Restart { node } => restart(demo, node),
        Request::Link { tenant } => link(demo, tenant.as_deref()),
        Request::Help => Ok(shell::help()),
    }
}

fn need_majority(demo: &DemoPark) -> anyhow::Result<()> {
    ensure!(
        demo.has_majority(),
        tr!("too few nodes are running; run: demo restart")
    );
    Ok(())
}

fn advance(demo: &DemoPark, time: Option<&str>) -> anyhow::Result<String> {
    need_majority(demo)?;
    let now = DeliveryInterval::containing(demo.park.now());
    let until = match time {
        Some(text) if text.contains('-') => later_date(now, text)?,
        Some(text) => next_time(now, text)?,
        None => now.plus(DeliveryInterval::PER_HOUR),
    };
    let advanced = demo.advance(until).and_then(|()| {
        if can_seal(demo)? {
            demo.seal().map(drop)
        } else {
            Ok(())
        }
    });
    demo.park.run_clock()?;
    advanced?;
    Ok(tr!(
        "It is now {0}. Deliveries before {1} are settled.",
        park_time(until),
        wattle_words::moment::day_and_time(
            until.minus(DeliveryInterval::PER_HOUR),
            PARK_UTC_OFFSET_MINUTES
        )
        .1
    ))
}

fn close(demo: &DemoPark) -> anyhow::Result<String> {
    ensure!(
        can_seal(demo)?,
        tr!("too few nodes are running; run: demo restart")
    );
    let closed = super::month::close(demo);
    demo.park.run_clock()?;
    closed
}

/// A date with an optional time of day. A simulated day takes seconds, so the date must be near.
fn later_date(now: DeliveryInterval, text: &str) -> anyhow::Result<DeliveryInterval> {
    let (date, time) = text.split_once([' ', 'T']).unwrap_or((text, "11:00"));
    let midnight = wattle_words::moment::first_of_day(date, PARK_UTC_OFFSET_MINUTES);
    let until = midnight
        .map(|it| next_time(it.minus(1), time))
        .transpose()?;
    let allowed = now.next()..=now.plus(40 * DeliveryInterval::PER_DAY);
    until.filter(|it| allowed.contains(it)).with_context(|| {
        tr!(
            "invalid date {0}: expected one within 40 days after {1}",
            format!("{text:?}"),
            park_time(now)
        )
    })
}

/// The first interval after `now` that contains a time of day.
fn next_time(now: DeliveryInterval, text: &str) -> anyhow::Result<DeliveryInterval> {
    let time = Time::strptime("%H:%M", text).map_err(|_| {
        anyhow!(tr!(
            "invalid time {}: expected a time of day, such as 14:00",
            format!("{text:?}")
        ))
    })?;
    let wanted = u8::try_from(time.hour() * 4 + time.minute() / 15)?;
    let mut day = (1..=DeliveryInterval::PER_DAY).map(|later| now.plus(later));
    day.find(|at| LocalQuarter::of(*at, PARK_UTC_OFFSET_MINUTES).quarter_of_day == wanted)
        .context("a day has every time")
}

fn can_seal(demo: &DemoPark) -> anyhow::Result<bool> {
    Ok(demo.has_majority() && demo.running().count() >= demo.leader()?.sealing.needed)
}

fn node<'a>(demo: &'a DemoPark, text: &str) -> anyhow::Result<&'a NodeProcess> {
    let id = text.parse().ok().map(NodeId);
    id.and_then(|id| demo.park.node(id).ok()).with_context(|| {
        tr!(
            "invalid node {0}: expected a number from 1 to {1}",
            format!("{text:?}"),
            NODES
        )
    })
}

fn kill(demo: &DemoPark, name: &str) -> anyhow::Result<String> {
    let victim = match name {
        "leader" => need_majority(demo).and_then(|()| demo.park.node(demo.leader()?.node))?,
        number => node(demo, number)?,
    };
    if !victim.is_started() {
        bail!(tr!(
            "node {} is not running; run: demo restart",
            victim.id()
        ));
    }
    victim.kill()?;
    Ok(format!(
        "{}\n{}",
        tr!("Killed node {}.", victim.id()),
        state(demo)?
    ))
}

fn restart(demo: &DemoPark, number: Option<u64>) -> anyhow::Result<String> {
    let mut nodes = match number {
        Some(number) => vec![node(demo, &number.to_string())?],
        None => demo.park.nodes().iter().collect(),
    };
    nodes.retain(|node| !node.is_started());
    let mut lines = Vec::new();
    for node in nodes {
        node.start_and_wait()?;
        lines.push(tr!("Restarted node {}.", node.id()));
    }
    lines.push(state(demo)?);
    Ok(lines.join("\n"))
}

/// Waits until the running nodes have caught up, and says what the park can do with them.
fn state(demo: &DemoPark) -> anyhow::Result<String> {
    let running = demo.running().count();
    if !demo.has_majority() {
        return Ok(tr!(
            "With {0} of {1} nodes, nothing is recorded until you run: demo restart",
            running,
            NODES
        ));
    }
    let leader = demo.leader()?;
    wait_for("the nodes to catch up", STEP_TIMEOUT, || {
        let statuses = demo.park.statuses()?;
        let has_all = statuses.iter().all(|it| it.tree_size >= leader.tree_size);
        // A node redials a restarted peer only after a pause, and `doctor` would report the gap.
        let mut unreached = statuses.iter().flat_map(|it| &it.unreached);
        let is_split = unreached.any(|it| demo.running().any(|node| node.id() == it.node));
        Ok((has_all && !is_split).then_some(()))
    })?;
    Ok(if running >= leader.sealing.needed {
        tr!(
            "{0} of {1} nodes are running, and node {2} leads. Trading continues.",
            running,
            NODES,
            leader.node
        )
    } else {
        tr!(
            "{0} of {1} nodes keep trading, but new entries can be exported only with {2}.",
            running,
            NODES,
            leader.sealing.needed
        )
    })
}

pub(super) fn link(demo: &DemoPark, tenant: Option<&str>) -> anyhow::Result<String> {
    let names = Vec::from_iter(demo.profile.participants.iter().map(|it| it.name.as_str()));
    let index = tenant.map(|name| {
        names.iter().position(|it| *it == name).with_context(|| {
            tr!(
                "invalid tenant {0}: expected one of {1}",
                format!("{name:?}"),
                names.join(", ")
            )
        })
    });
    Ok(format!(
        "{}\n{}",
        tr!("The live page (this link works once, within a minute):"),
        demo.link(index.transpose()?)?
    ))
}
