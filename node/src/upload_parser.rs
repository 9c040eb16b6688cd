//! Parses uploads in a child process.
//!
//! Workbook parsers can panic, loop or exhaust memory on damaged files, and release builds abort on
//! a panic. Only a process boundary keeps all three away from the node.

use std::ffi::OsString;
use std::io::{self, Read as _, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::{OnceLock, mpsc};
use std::time::Duration;
use std::{env, thread};

use rustix::process::{Resource, Rlimit, setrlimit};
use wattle_market::interval::DeliveryInterval;
use wattle_office::Park;
use wattle_office::limits::{PARSED_BYTES_MAX, PARSER_MEMORY_BYTES_MAX, PARSER_TIMEOUT};
use wattle_office::upload::{Kind, Parsed, Upload};
use wattle_words::language::{self, Language};

/// The arguments that select the node in a binary that embeds it, as in `wattle-testnet node`.
static PREFIX: OnceLock<Vec<OsString>> = OnceLock::new();

/// The child's arguments. The request is its standard input.
#[derive(Debug, clap::Args)]
pub(crate) struct Job {
    /// The file is a bank statement
    #[arg(long)]
    bank: bool,
    /// The file is a tenant list
    #[arg(long)]
    tenants: bool,
    /// The file is a billing sheet
    #[arg(long)]
    sheet: bool,
    /// Write messages in Chinese
    #[arg(long)]
    chinese: bool,
    /// The park's offset from UTC in minutes
    #[arg(long)]
    offset: i16,
    /// The current interval
    #[arg(long, default_value_t = 0)]
    now: u64,
}

/// Notes how to start this program again. The last `own` arguments of the process are the node's.
pub(crate) fn remember_invocation(own: usize) {
    let all = env::args_os();
    let count = all.len().saturating_sub(own);
    PREFIX.get_or_init(|| all.skip(1).take(count).collect());
}

/// Parses a request in the current language. A file of no kind is a billing sheet. Blocks until the
/// child has ended.
pub(crate) fn parse(kind: Option<Kind>, request: &[u8], park: Park<'_>) -> io::Result<Upload> {
    let prefix = PREFIX.get().ok_or(io::ErrorKind::Unsupported)?;
    // This link still leads to the running version after an upgrade has replaced the file.
    let running = Some(PathBuf::from("/proc/self/exe")).filter(|path| path.exists());
    let mut command = Command::new(running.map_or_else(env::current_exe, Ok)?);
    command
        .args(prefix)
        .args(["parse-upload", &format!("--offset={}", park.offset())])
        .arg(format!("--now={}", park.now.0))
        .args((kind == Some(Kind::Bank)).then_some("--bank"))
        .args((kind == Some(Kind::Tenants)).then_some("--tenants"))
        .args(kind.is_none().then_some("--sheet"))
        .args((language::current_language() == Language::Chinese).then_some("--chinese"))
        .env_clear();
    let output = output(&mut command, request, PARSER_TIMEOUT)?;
    Ok(serde_json::from_slice(&output).unwrap_or_else(|_| {
        tracing::warn!("the parser process failed on an uploaded file");
        Parsed::unreadable().into()
    }))
}

/// What a command wrote before it ended. Empty if it took too long.
fn output(command: &mut Command, input: &[u8], timeout: Duration) -> io::Result<Vec<u8>> {
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let (mut stdin, stdout) = child
        .stdin
        .take()
        .zip(child.stdout.take())
        .expect("both are piped");
    let (sender, receiver) = mpsc::channel();
    let exchange = move || {
        stdin.write_all(input).ok()?;
        drop(stdin);
        let mut bytes = Vec::new();
        stdout.take(PARSED_BYTES_MAX).read_to_end(&mut bytes).ok()?;
        sender.send(bytes).ok()
    };
    thread::scope(|scope| {
        let started = thread::Builder::new().spawn_scoped(scope, exchange);
        let bytes = receiver.recv_timeout(timeout).unwrap_or_default();
        child.kill()?;
        child.wait()?;
        started.map(|_| bytes)
    })
}

impl Job {
    /// The child's side.
    pub(crate) fn serve(&self) -> anyhow::Result<()> {
        for (resource, limit) in [
            (Resource::Data, PARSER_MEMORY_BYTES_MAX),
            (Resource::Cpu, PARSER_TIMEOUT.as_secs()),
            (Resource::Core, 0),
        ] {
            // This fails if the service manager has set a lower limit or forbids the call.
            let _ = setrlimit(
                resource,
                Rlimit {
                    current: Some(limit),
                    maximum: Some(limit),
                },
            );
        }
        if self.chinese {
            language::set_language(Language::Chinese);
        }
        let mut request = Vec::new();
        io::stdin().read_to_end(&mut request)?;
        let kind = match (self.bank, self.tenants) {
            (true, _) => Kind::Bank,
            (_, true) => Kind::Tenants,
            _ => Kind::Readings,
        };
        let parsed = if self.sheet {
            Upload::of_sheet(&request)
        } else {
            Upload::of(kind, &request, self.offset, DeliveryInterval(self.now))
        };
        Ok(io::stdout().write_all(&serde_json::to_vec(&parsed)?)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parser_subprocess_that_dies_or_hangs_yields_no_output() {
        let run = |script, timeout| {
            output(
                Command::new("sh").args(["-c", script]),
                &vec![0; 1 << 20],
                timeout,
            )
            .unwrap()
        };
        assert_eq!(run("wc -c", Duration::MAX).trim_ascii(), b"1048576");
        assert_eq!(run("kill -KILL $$", Duration::MAX), b"");
        assert_eq!(run("exec sleep 86400", Duration::ZERO), b"");
    }
}
