//! Command failures: the error, the suggested next step and the exit code.

pub(crate) mod stops;

use std::error::Error;
use std::fmt::{self, Display, Formatter};
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;

use tr::tr;
use wattle_client::ClientError;
use wattle_client::client::Refusal;
use wattle_client::export::ExportError;
use wattle_client::keyfile::KeyFileError;
use wattle_client::outbox::OutboxError;
use wattle_formats::export::EntriesError;
use wattle_formats::rejection::Rejection;
use wattle_office::plan::Doubt;
use wattle_office::review::Confirmed;
use wattle_words::language::{Language, current_language, translated};
use wattle_words::text::printable;

use stops::{coded_text, remedy};

/// The exit code, by which scripts distinguish failures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Exit {
    /// Anything else.
    Failure = 1,
    /// The command line cannot be understood.
    Usage = 2,
    /// A ledger rule rejected the request.
    Refused = 4,
    /// An export does not verify.
    Verification = 5,
    /// No node answered.
    Unreachable = 6,
    /// Nodes answered, but the park cannot commit.
    NoQuorum = 7,
}

/// Why a command failed.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The reader closed standard output, which is not reported as an error.
    BrokenPipe,
    /// The output has said what to do instead, so only the exit code remains.
    Explained(Exit),
    /// An error to report to the user.
    Described(Box<Diagnostic>),
}

/// An error with its causes.
#[derive(Debug)]
pub(crate) struct Diagnostic {
    pub(crate) exit: Exit,
    /// What went wrong, then its causes.
    pub(crate) chain: Vec<String>,
    /// The suggested next step.
    pub(crate) next: String,
    /// The other stops that the next step also answers.
    others: Vec<String>,
    /// The doubts of a review that stopped the command.
    pub(crate) doubts: Vec<Doubt>,
}

impl Failure {
    /// Prefixes it with a file's line.
    pub(crate) fn on_line(self, line: u64) -> Failure {
        self.with_subject(&tr!("line {}", line))
    }

    /// Prefixes it with its subject.
    pub(crate) fn with_subject(mut self, subject: &str) -> Failure {
        if let Failure::Described(told) = &mut self {
            told.chain[0].insert_str(0, &format!("{subject}: "));
        }
        self
    }

    /// Puts `what` first, so that the earlier message becomes its cause.
    pub(crate) fn with_context(mut self, what: String) -> Failure {
        if let Failure::Described(told) = &mut self {
            told.chain.insert(0, what);
        }
        self
    }

    /// A failure without further causes.
    pub(crate) fn new(exit: Exit, what: impl Into<String>, next: impl Into<String>) -> Failure {
        Failure::with_causes(exit, vec![what.into()], next.into())
    }

    fn with_causes(exit: Exit, chain: Vec<String>, next: String) -> Failure {
        Failure::Described(Box::new(Diagnostic {
            exit,
            chain,
            next,
            others: Vec::new(),
            doubts: Vec::new(),
        }))
    }

    /// The `stops` among a review's doubts. `confirmed` is what the command has confirmed already.
    pub(crate) fn stopped(stops: &[Doubt], doubts: &[Doubt], confirmed: Confirmed) -> Failure {
        let mut others = Vec::from_iter(stops.iter().map(coded_text));
        Failure::Described(Box::new(Diagnostic {
            exit: Exit::Usage,
            chain: vec![others.remove(0)],
            next: remedy(stops, confirmed),
            others,
            doubts: doubts.to_vec(),
        }))
    }

    /// A usage error that is detected after parsing.
    pub(crate) fn usage(what: impl Into<String>, next: impl Into<String>) -> Failure {
        Failure::new(Exit::Usage, what, next)
    }

    /// Whether this is a usage error.
    pub(crate) fn is_usage(&self) -> bool {
        matches!(self, Failure::Described(told) if told.exit == Exit::Usage)
    }

    /// Whether the park is unreachable or has no quorum, so that a later retry may succeed.
    pub(crate) fn is_outage(&self) -> bool {
        matches!(self, Failure::Described(told)
            if matches!(told.exit, Exit::Unreachable | Exit::NoQuorum))
    }

    /// What went wrong and its causes, in one line and without the next step.
    pub(crate) fn cause(&self) -> String {
        match self {
            Failure::Described(told) => told.chain.join(": "),
            Failure::BrokenPipe | Failure::Explained(_) => String::new(),
        }
    }

    /// Converts an error and its causes. If the message has the form "what happened; what to do
    /// next", its second half becomes the next step. Otherwise `next` is used.
    pub(crate) fn of(exit: Exit, error: &dyn Error, next: impl AsRef<str>) -> Failure {
        let text = translated(&error.to_string());
        let (what, next) = split_advice(&text).unwrap_or((&text, next.as_ref()));
        let mut chain = vec![what.to_owned()];
        let mut source = error.source();
        while let Some(cause) = source {
            chain.push(translated(&cause.to_string()));
            source = cause.source();
        }
        Failure::with_causes(exit, chain, next.to_owned())
    }

    /// A file that could not be read or written.
    pub(crate) fn file(doing: &str, path: &Path, error: &io::Error) -> Failure {
        let what = tr!("cannot {0} {1}", translated(doing), path.display());
        let chain = vec![what, translated(&error.to_string())];
        let next = match error.kind() {
            io::ErrorKind::InvalidInput
            | io::ErrorKind::InvalidData
            | io::ErrorKind::FileTooLarge => tr!("check that this is the right file"),
            _ => tr!("check the path, its permissions and free disk space"),
        };
        Failure::with_causes(Exit::Failure, chain, next)
    }

    /// A rejection by a ledger rule.
    pub(crate) fn refusal(code: u16, name: &str, sentence: &str) -> Failure {
        // A node of another version may word it differently, so the code selects the translation.
        let known = Rejection::from_code(code).filter(|_| current_language() != Language::English);
        let sentence = translated(known.map_or(sentence, |rule| rule.sentence()));
        let rules = tr!("see docs/reference/rules.md");
        let (what, next) = split_advice(&sentence).unwrap_or((&sentence, &rules));
        let what = tr!("rejected, {0} ({1}): {2}", name, code, what);
        Failure::new(Exit::Refused, what, next.trim_end_matches(['.', '。']))
    }

    /// The same failure with another next step.
    pub(crate) fn with_next(mut self, next: impl Into<String>) -> Failure {
        if let Failure::Described(told) = &mut self {
            told.next = next.into();
        }
        self
    }

    /// Prints the whole chain, once.
    pub(crate) fn print(&self) {
        let _ = write!(io::stderr(), "{}", for_stderr(self.to_string()));
    }

    /// Prints it, and chooses the exit code.
    pub(crate) fn report(&self) -> ExitCode {
        self.print();
        match self {
            Failure::BrokenPipe => ExitCode::SUCCESS,
            Failure::Explained(exit) => ExitCode::from(*exit as u8),
            Failure::Described(told) => ExitCode::from(told.exit as u8),
        }
    }
}

/// Shows the chain of causes and the next step, or nothing if there is no error to report.
impl Display for Failure {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        let Failure::Described(told) = self else {
            return Ok(());
        };
        for (place, line) in told.chain.iter().enumerate() {
            let head = match place {
                0 => tr!("error: "),
                _ => tr!("  caused by: "),
            };
            writeln!(formatter, "{head}{}", printable(line))?;
        }
        for other in &told.others {
            writeln!(formatter, "{}{}", tr!("error: "), printable(other))?;
        }
        writeln!(formatter, "{}{}", tr!("  next: "), printable(&told.next))
    }
}

fn split_advice(text: &str) -> Option<(&str, &str)> {
    text.rsplit_once("; ").or_else(|| text.rsplit_once('；'))
}

impl From<io::Error> for Failure {
    /// Assumes a write to standard output. Use [`Failure::file`] for other files, to name the path.
    fn from(error: io::Error) -> Failure {
        if error.kind() == io::ErrorKind::BrokenPipe {
            return Failure::BrokenPipe;
        }
        let what = tr!("cannot write to standard output: {}", error);
        let next = tr!("check the output destination and try again");
        Failure::new(Exit::Failure, what, next)
    }
}

impl From<Rejection> for Failure {
    fn from(rule: Rejection) -> Failure {
        Failure::refusal(rule.code(), rule.name(), rule.sentence())
    }
}

impl From<wattle_office::plan::Refusal> for Failure {
    fn from(refusal: wattle_office::plan::Refusal) -> Failure {
        if !refusal.missing.is_empty() {
            return Failure::stopped(&refusal.missing, &refusal.missing, Confirmed::default());
        }
        match (refusal.rule, refusal.remedy) {
            (Some(rule), None) => rule.into(),
            (Some(rule), Some(remedy)) if refusal.what == translated(rule.sentence()) => {
                Failure::from(rule).with_next(remedy)
            }
            (Some(rule), Some(remedy)) => {
                let what = tr!(
                    "rejected, {0} ({1}): {2}",
                    rule.name(),
                    rule.code(),
                    refusal.what
                );
                Failure::new(Exit::Refused, what, remedy)
            }
            (None, remedy) => Failure::usage(
                refusal.what,
                remedy.unwrap_or_else(|| tr!("correct the arguments")),
            ),
        }
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Failure {
        let (exit, next) = match &error {
            ClientError::BadUrl { .. } => (Exit::Usage, tr!("correct --url")),
            ClientError::Unreachable { .. } | ClientError::Tls { .. } => {
                (Exit::Unreachable, tr!("check --url"))
            }
            ClientError::NoQuorum { .. } => (Exit::NoQuorum, tr!("try again later")),
            ClientError::Busy { .. } => (Exit::Failure, tr!("try again shortly")),
            ClientError::Full { .. } => (
                Exit::Failure,
                tr!("contact the park's operator, who must free up capacity first"),
            ),
            ClientError::Refused(Refusal {
                code,
                name,
                sentence,
            }) => return Failure::refusal(*code, name, sentence),
            ClientError::Problem(problem)
                if problem.name == wattle_client::api::RECOVERY_PENDING =>
            {
                return Failure::new(
                    Exit::Failure,
                    tr!("private data is unavailable because the park was restored from a backup"),
                    tr!("try again when the operator has finished the recovery"),
                );
            }
            ClientError::NodeTooOld { .. } => {
                (Exit::Failure, tr!("ask the operator to upgrade wattled"))
            }
            ClientError::ProgramTooOld { .. } => (Exit::Failure, tr!("upgrade this program")),
            ClientError::Malformed { .. } => (
                Exit::Failure,
                tr!("check that --url points to a Wattle node of the same version as this client"),
            ),
            ClientError::Problem(problem) if problem.status >= 500 => {
                (Exit::Failure, tr!("try again later"))
            }
            _ => (
                Exit::Failure,
                tr!("check the arguments, and that you are using the right key"),
            ),
        };
        Failure::of(exit, &error, next)
    }
}

impl From<KeyFileError> for Failure {
    fn from(error: KeyFileError) -> Failure {
        let failure = Failure::of(Exit::Failure, &error, tr!("choose another key file"));
        match &error {
            KeyFileError::PassphraseNeeded { .. } => failure.with_next(tr!(
                "specify --passphrase-file FILE, or run the command in a terminal"
            )),
            KeyFileError::WrongPassphrase { path } if path.ends_with("key.pem") => failure
                .with_next(tr!(
                    "try again. A tenant who has forgotten it asks the park office for a new \
                     invitation, and runs: wattle login LINK"
                )),
            KeyFileError::NotAKey { .. } => failure.with_next(tr!(
                "use a key file created by `wattle key new` or `openssl genpkey`"
            )),
            KeyFileError::Read { path, source } if source.kind() == io::ErrorKind::NotFound => {
                failure.with_next(missing_key(path))
            }
            KeyFileError::Read { .. } => {
                failure.with_next(tr!("check the path and its permissions"))
            }
            KeyFileError::TooOpen { path, .. } => {
                failure.with_next(format!("chmod 600 {}", wattle_words::shown::path(path)))
            }
            _ => failure,
        }
    }
}

/// The next step for a missing key file. Only tenants are advised to create a new key.
fn missing_key(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let offices = ["registrar.pem", "treasurer.pem", "regulator.pem"];
    if offices.contains(&&*name) {
        return tr!(
            "set --data-dir to the directory where `wattle park init` created this key, or \
             specify the file with --key"
        );
    }
    let meter = name.strip_prefix("meter-");
    match meter.and_then(|name| name.strip_suffix(".pem")) {
        Some(meter) => tr!(
            "run this command on the host that has the key of meter {}, such as its gateway",
            meter
        ),
        None if name == "key.pem" => tr!(
            "check --data-dir, or ask the park office for an invitation, and run: wattle login LINK"
        ),
        None => tr!("check the path and its permissions, or create a key: wattle key new"),
    }
}

impl From<EntriesError> for Failure {
    fn from(error: EntriesError) -> Failure {
        Failure::of(Exit::Failure, &error, tr!("download the export again"))
    }
}

impl From<OutboxError> for Failure {
    fn from(error: OutboxError) -> Failure {
        match error {
            OutboxError::Client(error) => error.into(),
            other => {
                let next = tr!("check the pending submissions: wattle outbox list");
                Failure::of(Exit::Failure, &other, &next)
            }
        }
    }
}

impl From<ExportError> for Failure {
    fn from(error: ExportError) -> Failure {
        let exit = match error {
            ExportError::Diverged { .. } => Exit::Verification,
            _ => Exit::Failure,
        };
        let told = Failure::of(exit, &error, tr!("try again, or use another node"));
        let ExportError::Fetch { source, path } = error else {
            return told;
        };
        // The exit code and the next step come from the underlying client error.
        Failure::from(source).with_context(tr!("cannot download ledger file {}", path))
    }
}

/// A script reads each message as one line, so only a terminal gets it wrapped.
pub(crate) fn for_stderr(message: String) -> String {
    if io::IsTerminal::is_terminal(&io::stderr()) {
        wattle_words::terminal::fitted(&message)
    } else {
        message
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn into_diagnostic(failure: Failure) -> Diagnostic {
        match failure {
            Failure::Described(told) => *told,
            other => panic!("{other:?} tells nothing"),
        }
    }

    #[test]
    fn advice_in_an_error_message_is_shown_as_the_next_step() {
        let url = "ftp://a".to_owned();
        let told = into_diagnostic(ClientError::BadUrl { url }.into());
        assert_eq!(told.exit, Exit::Usage);
        assert!(told.chain[0].contains("ftp://a") && !told.chain[0].contains("https:"));
        assert!(told.next.ends_with("https://10.0.0.1:8080"));
    }

    #[test]
    fn every_rejection_has_a_next_step() {
        for rejection in Rejection::ALL {
            let failure =
                Failure::refusal(rejection.code(), rejection.name(), rejection.sentence());
            let told = into_diagnostic(failure);
            assert_eq!(told.exit, Exit::Refused);
            assert!(!told.next.is_empty(), "{}", rejection.name());
        }
    }

    #[test]
    fn broken_pipe_error_is_classified_as_its_own_failure_kind() {
        let error = io::Error::from(io::ErrorKind::BrokenPipe);
        assert!(matches!(Failure::from(error), Failure::BrokenPipe));
    }
}
