//! Real nodes with planted bugs. Only this test binary has the trip points, so it is their program.

#[allow(dead_code, unreachable_pub, reason = "these tests use a part of it")]
#[path = "../../tests/it/park.rs"]
mod park;
#[path = "../../tests/it/patience.rs"]
mod patience;

use std::fs;
use std::io::Write as _;
use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::sync::LazyLock;

use rustix::process::Signal;
use wattle_client::api::{Fault, FaultCode};
use wattle_client::{Client, ClientError};
use wattle_defaults::park::{MONTH_TERMS, UTC_OFFSET_MINUTES, founding_rules};
use wattle_formats::event::Action;
use wattle_formats::registration::{NodeId, ParticipantId, RuleSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Money;

use super::*;
use park::{Node, PATIENCE, Park, participant, submit, wait_for};

/// 2026-07-01 00:00 in Shanghai.
const FIRST: DeliveryInterval = DeliveryInterval(1_980_928);
const TENANT: ParticipantId = ParticipantId(1);
const PAYMENT: Money = Money(100 * Money::YUAN.0);

/// The configuration file, if this process is a node.
static CONFIG: LazyLock<Option<PathBuf>> =
    LazyLock::new(|| std::env::var_os(program::CONFIG_VARIABLE).map(PathBuf::from));

/// Panics while a file with this extension lies beside the node's configuration, and counts that
/// in the file's length.
#[track_caller]
pub(crate) fn trip(name: &str) {
    let Some(config) = &*CONFIG else { return };
    if let Ok(mut file) = fs::File::options()
        .append(true)
        .open(config.with_extension(name))
    {
        file.write_all(b".").unwrap();
        panic!("tripped {name}");
    }
}

mod program {
    use std::path::Path;
    use std::process::{Command, Stdio};

    pub(super) const CONFIG_VARIABLE: &str = "WATTLE_TRIPPED_NODE";

    /// Runs the current test again, where [`super::TrippedPark::start`] turns it into a node.
    pub(crate) fn wattled(config: &Path) -> Command {
        let mut command = Command::new(std::env::current_exe().unwrap());
        let test = std::thread::current();
        command.args(["--exact", "--nocapture", test.name().unwrap()]);
        command.env(CONFIG_VARIABLE, config);
        command.stdin(Stdio::null()).stdout(Stdio::null());
        command
    }
}

/// Two voters, so that nothing commits without the vote of node 1, which has the bugs.
struct TrippedPark {
    park: Park,
    nodes: [Node; 2],
    /// The treasurer's connection to node 1.
    client: Client,
    /// The same without retries, which would wait for a bug to pass.
    impatient: Client,
    payments: i64,
}

impl TrippedPark {
    fn start() -> TrippedPark {
        if let Some(config) = &*CONFIG {
            let arguments = ["wattled", "run", "--config", config.to_str().unwrap()];
            let _ = crate::daemon::main("test", arguments.map(Into::into));
            std::process::exit(0);
        }

        let mut park = Park::stepped_cluster(2, FIRST, &founding_rules());
        park.configs[0].raft.snapshot_entries = 10;
        park.write_config(&park.configs[0]);
        let nodes = [1, 2].map(|id| park.start(id));
        let client = nodes[0].client();
        let from = FIRST;
        let terms = MONTH_TERMS;
        let activate = |rules| Action::ActivateRules { rules, from };
        for action in [
            participant(0),
            participant(TENANT.0),
            Action::SetMonthClose { from, terms },
            activate(RuleSet::MonthClose),
            activate(RuleSet::Billing),
        ] {
            // The billing rules wait until the nodes know each other's versions.
            wait_for("the rules", || {
                let event = park
                    .author(&client, &park.registrar)
                    .sign(action.clone(), from.start());
                client.submit(&event, PATIENCE).ok()
            });
        }

        park.advance_to(FIRST.plus(8).start());
        wait_for("a settlement", || {
            (nodes[0].status().next_settlement > FIRST).then_some(())
        });
        let treasurer = || park.credentials(&park.treasurer);
        TrippedPark {
            client: client.with_credentials(treasurer()),
            impatient: Client::new(&[nodes[0].url()])
                .unwrap()
                .with_credentials(treasurer()),
            park,
            nodes,
            payments: 0,
        }
    }

    fn trip_file(&self, name: &str) -> PathBuf {
        self.park.config_path(1).with_extension(name)
    }

    fn plant(&self, name: &str) {
        fs::write(self.trip_file(name), "").unwrap();
    }

    fn repair(&self, name: &str) {
        fs::remove_file(self.trip_file(name)).unwrap();
    }

    fn next_payment(&mut self) -> Action {
        self.payments += 1;
        Action::Deposit {
            participant: TENANT,
            amount: PAYMENT,
            reference: format!("BANK-{}", self.payments),
        }
    }

    /// Commits a payment, and returns its entry.
    fn pay(&mut self) -> u64 {
        let payment = self.next_payment();
        let mut treasurer = self.park.author(&self.client, &self.park.treasurer);
        submit(&self.client, &mut treasurer, payment).leaf
    }

    /// The month's payments, as the node's cached books have them.
    fn booked(&self) -> Result<Money, ClientError> {
        let month = LocalMonth::of(FIRST, UTC_OFFSET_MINUTES);
        let reconciliation = self.impatient.reconciliation(month)?.unwrap();
        let mut receivables = reconciliation.receivables.into_iter();
        Ok(receivables
            .find(|own| own.participant == TENANT)
            .unwrap()
            .receipts)
    }

    fn assert_totals(&self) {
        let paid = Money(self.payments * PAYMENT.0);
        assert_eq!(self.client.balance(TENANT).unwrap().balance, paid);
        assert_eq!(self.booked().unwrap(), paid);
    }

    /// Waits until both nodes list the bug, with a line of this file.
    fn await_fault(&self, file: &str) {
        let is_bug = |fault: &Fault| {
            let line = fault.subject.as_ref().and_then(|line| line.split_once(':'));
            fault.code == FaultCode::InternalError
                && fault.node == Some(NodeId(1))
                && line.is_some_and(|(path, line)| path == file && line.parse::<u32>().is_ok())
        };
        for node in &self.nodes {
            let treasurer = self.park.credentials(&self.park.treasurer);
            let client = node.client().with_credentials(treasurer);
            wait_for(file, || {
                let faults = client.fault_details().unwrap().faults;
                faults.into_iter().find(is_bug)
            });
        }
    }

    fn log(&self) -> String {
        fs::read_to_string(self.park.path("node-1/stderr.log")).unwrap()
    }

    /// The status and the text of a page.
    fn open(&self, path: &str) -> (u16, String) {
        let request = ureq::get(format!("{}{path}", self.nodes[0].url()));
        let request = request.config().http_status_as_error(false).build();
        let mut response = request.call().unwrap();
        let text = response.body_mut().read_to_string().unwrap();
        (response.status().as_u16(), text)
    }

    fn assert_aborts(mut self, name: &str) {
        self.plant(name);
        let log = self.park.path("node-1/stderr.log");

        // Snapshots follow the entries, which the other node accepts too.
        let client = self.nodes[1].client();
        let mut treasurer = self.park.author(&client, &self.park.treasurer);
        let client = client.with_retries(Duration::ZERO);
        wait_for("the panic", || {
            let event = treasurer.sign(self.next_payment(), FIRST.start());
            let _ = client.submit(&event, Duration::ZERO);
            let text = fs::read_to_string(&log).unwrap();
            text.contains(&format!("tripped {name}")).then_some(())
        });

        let [tripped, _] = self.nodes;
        assert_eq!(tripped.wait().signal(), Some(Signal::ABORT.as_raw()));
    }
}

#[track_caller]
fn assert_is_bug<T: std::fmt::Debug>(answer: Result<T, ClientError>) {
    let Err(ClientError::Problem(problem)) = answer else {
        panic!("{answer:?}")
    };
    assert_eq!((problem.status, problem.name.as_str()), (500, "internal"));
    assert!(problem.detail.contains("a bug in Wattle"), "{problem:?}");
}

#[test]
fn bug_in_a_page_or_a_query_costs_one_request() {
    let mut park = TrippedPark::start();

    park.plant("page");
    let (status, text) = park.open("/");
    assert!(status == 500 && text.contains("<p data-problem>a bug in Wattle"));
    assert!(park.open("/?lang=zh").1.contains("程序缺陷"));
    park.await_fault("node/src/api/pages/live.rs");
    park.pay();
    park.repair("page");
    assert_eq!(park.open("/").0, 200);
    park.assert_totals();

    park.plant("query");
    park.pay();
    assert_is_bug(park.impatient.registry());
    park.await_fault("node/src/api/registry.rs");
    park.pay();
    park.repair("query");
    park.assert_totals();
}

#[test]
fn bug_in_a_draft_is_reported_and_is_not_calculated_again_and_again() {
    let mut park = TrippedPark::start();

    let planted = Instant::now();
    park.plant("draft");
    for _ in 0..3 {
        park.pay();
        assert_is_bug(park.impatient.draft(None));
    }
    park.await_fault("node/src/api/draft.rs");
    let attempts = fs::metadata(park.trip_file("draft")).unwrap().len();
    assert!(
        attempts <= 1 + planted.elapsed().as_secs() / 60,
        "{attempts}"
    );

    // The office's next change may have removed the cause, so the node tries again at once.
    park.repair("draft");
    let mut registrar = park.park.author(&park.client, &park.park.registrar);
    submit(&park.client, &mut registrar, participant(2));
    park.assert_totals();
}

#[test]
fn bug_in_a_detector_is_listed_and_logged_and_ends_no_background_loop() {
    let mut park = TrippedPark::start();

    park.plant("detector");
    park.await_fault("node/src/api/faults/detect.rs");
    wait_for("the fault in the log", || {
        park.log().contains("internal_error").then_some(())
    });
    park.pay();
    park.repair("detector");
    park.assert_totals();

    // The monitor still logs what happens afterwards.
    park.nodes[1].signal(Signal::KILL);
    let log = park.log().len();
    wait_for("the next fault in the log", || {
        park.log()[log..].contains("node_unreachable").then_some(())
    });
}

#[test]
fn payment_counts_once_after_a_bug_in_the_middle_of_the_books() {
    let mut park = TrippedPark::start();
    park.pay();
    park.assert_totals();

    let movement = format!("entry-{}", park.pay() + 1);
    park.plant(&movement);
    assert_is_bug(park.booked());
    park.await_fault("node/src/api/books.rs");

    park.repair(&movement);
    park.assert_totals();
}

#[test]
fn bug_in_a_raft_round_aborts_the_node() {
    TrippedPark::start().assert_aborts("round");
}

#[test]
fn bug_in_a_snapshot_aborts_the_node() {
    TrippedPark::start().assert_aborts("snapshot");
}

#[test]
fn fault_clears_after_a_quiet_day() {
    let line = "node/src/example.rs:7".to_owned();
    let logged = Instant::now();
    source_lines().insert(line.clone(), logged);

    let almost = logged + Duration::from_secs(23 * 3_600);
    assert_eq!(recent_source_line(almost), Some(line));
    assert_eq!(
        recent_source_line(almost + Duration::from_secs(3_600)),
        None
    );
}

#[test]
fn language_and_containment_end_with_the_work_that_panicked() {
    use wattle_words::language::{Language, current_language, within};

    let failed = contain(|| within(Language::Chinese, || panic!("on purpose")));
    assert!(failed.is_err());
    assert_eq!(current_language(), Language::English);
    assert!(!is_contained());
}
