//! `wattle-testnet demo` and its shell, against the transcripts in the READMEs and the guide.

use std::fs;
use std::io::{Read as _, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use regex::Regex;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tempfile::TempDir;
use wattle_testnet::park::wait_for;
use wattle_words::terminal::width;

use crate::patience::PATIENCE;
use crate::session::Session;
use crate::small_park::NODE;

const PROMPT: &str = "demo$ ";

/// A demo with a temporary directory of its own.
struct Demo {
    process: Child,
    temporary: TempDir,
    contract: String,
}

impl Demo {
    fn start(mut command: Command) -> Demo {
        let temporary = tempfile::tempdir().unwrap();
        let process = command
            .env("TMPDIR", temporary.path())
            .envs([
                ("LC_ALL", "C.UTF-8"),
                ("TERM", "dumb"),
                ("SHELL", "/bin/sh"),
            ])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .process_group(0)
            .spawn();
        Demo {
            process: process.unwrap(),
            temporary,
            contract: String::new(),
        }
    }

    /// The demo's shell in a terminal, at its first prompt. `None` without `script`.
    fn shell() -> Option<Demo> {
        if Command::new("script").arg("--version").output().is_err() {
            let skip = "skipped: the demo's shell: script is not installed (apt install bsdutils)";
            return writeln!(std::io::stderr(), "{skip}").ok().and(None);
        }

        let mut terminal = Command::new("script");
        let line = format!("stty cols 200; exec '{NODE}' demo --shell");
        terminal.args(["--quiet", "--return", "--command", &line, "/dev/null"]);
        let mut demo = Demo::start(terminal);
        let welcome = demo.read_until(&[PROMPT]);
        assert!(welcome.contains("/open?to=/&ticket="), "{welcome}");
        Some(demo)
    }

    fn with_arguments(arguments: &[&str]) -> Demo {
        let mut command = Command::new(NODE);
        command.arg("demo").args(arguments);
        Demo::start(command)
    }

    /// The worker and the nodes, whose arguments name the directory.
    fn processes(&self) -> Vec<Pid> {
        let directory = self.temporary.path().to_str().unwrap();
        let all = fs::read_dir("/proc")
            .unwrap()
            .flatten()
            .filter_map(|entry| {
                let arguments = fs::read(entry.path().join("cmdline")).ok()?;
                let is_own = String::from_utf8_lossy(&arguments).contains(directory);
                Pid::from_raw(
                    entry
                        .file_name()
                        .to_str()?
                        .parse()
                        .ok()
                        .filter(|_| is_own)?,
                )
            });
        all.collect()
    }

    fn wait_for_nodes(&self) {
        let are_started = || Ok((self.processes().len() == 6).then_some(()));
        wait_for("the nodes", PATIENCE, are_started).unwrap();
    }

    /// Reads up to one of these endings, or to the end of the output.
    fn read_until(&mut self, endings: &[&str]) -> String {
        let output = self.process.stdout.as_mut().unwrap();
        let mut bytes = Vec::new();
        let mut byte = [0];
        while !endings.iter().any(|it| bytes.ends_with(it.as_bytes()))
            && output.read(&mut byte).unwrap() == 1
        {
            bytes.push(byte[0]);
        }
        String::from_utf8(bytes).unwrap()
    }

    /// Types a command, answers yes to any question, and returns the screen and the exit code.
    fn type_in(&mut self, command: &str) -> (String, i32) {
        let mut screen = self.enter(command);
        while screen.ends_with("] ") {
            screen += &self.enter("y");
        }
        let code = self.enter("echo $?");
        let code = code.lines().nth(1).unwrap_or_else(|| panic!("{screen}"));
        // The terminal echoes the command, and a progress line is overwritten.
        let screen = screen.strip_suffix(PROMPT).unwrap().split("\r\n").skip(1);
        let lines = screen.map(|line| line.rsplit(['\r']).next().unwrap().replace("\x1b[2K", ""));
        (
            Vec::from_iter(lines).join("\n"),
            code.trim().parse().unwrap(),
        )
    }

    /// The same, with `ID` in place of the contract that was last shown.
    fn type_with_contract(&mut self, command: &str) -> (String, i32) {
        let (screen, code) = self.type_in(&command.replace("ID", &self.contract));
        if let Some((_, rest)) = screen.split_once("wattle contract accept ") {
            self.contract = rest.split_whitespace().next().unwrap().to_owned();
        }
        (screen, code)
    }

    fn enter(&mut self, line: &str) -> String {
        writeln!(self.process.stdin.as_mut().unwrap(), "{line}").unwrap();
        self.read_until(&[PROMPT, "[y/N] "])
    }

    fn assert_nothing_is_left(&self) {
        assert_eq!(self.processes(), []);
        assert_eq!(fs::read_dir(self.temporary.path()).unwrap().count(), 0);
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn page(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(name)
}

/// Replaces node IDs, entry counts and minutes, which vary between runs. Amounts stay.
fn masked(text: &str) -> String {
    let varying = [
        r"([Nn]ode|节点|entry) \d[\d,]*|\d[\d,]* (entries|条)",
        r"(?m:^\d{4,} )|(?<hour>\b1[14]):0[0-9]",
    ]
    .join("|");
    let text = Regex::new(&varying).unwrap().replace_all(text, "$hour#");
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// Whether a text consists of these parts, in order, with anything between them.
fn has_parts(text: &str, parts: &[String]) -> bool {
    let quoted = Vec::from_iter(parts.iter().map(|it| regex::escape(it)));
    let pattern = format!("^{}$", quoted.join(".*"));
    Regex::new(&pattern).unwrap().is_match(text)
}

/// Compares what a program printed with a page's text, in which a line "…" stands for other lines.
/// With `UPDATE_EXPECT`, it rewrites the page instead.
fn check(name: &str, introduction: &str, shown: &str, printed: &str) {
    let parts = Vec::from_iter(shown.split("…\n").map(masked));
    let is_abridged = parts.len() > 1;
    if has_parts(&masked(printed), &parts) {
        return;
    }
    assert!(
        std::env::var_os("UPDATE_EXPECT").is_some() && !is_abridged,
        "{name} shows:\n{shown}\nbut the program printed:\n{printed}"
    );
    let text = fs::read_to_string(page(name)).unwrap();
    let [old, new] = [shown, printed].map(|it| format!("{introduction}{it}"));
    fs::write(page(name), text.replacen(&old, &new, 1)).unwrap();
}

/// A page's code blocks in one language.
fn blocks(name: &str, language: &str) -> Vec<String> {
    let text = fs::read_to_string(page(name)).unwrap();
    let blocks = text.split("```").skip(1).step_by(2);
    let own = blocks.filter_map(|it| it.strip_prefix(language)?.strip_prefix('\n'));
    own.map(str::to_owned).collect()
}

fn check_story(mut demo: Demo, readme: &str) {
    let story = demo.read_until(&[]);
    assert!(demo.process.wait().unwrap().success(), "{story}");
    assert!(story.lines().count() <= 40, "{story}");
    assert!(story.lines().all(|line| width(line) <= 80), "{story}");
    check(readme, "```text\n", &blocks(readme, "text")[0], &story);
    demo.assert_nothing_is_left();
}

#[test]
fn demo_output_matches_the_readme() {
    check_story(Demo::with_arguments(&[]), "README.md");
}

#[test]
fn chinese_demo_output_matches_its_readme_despite_process_stalls() {
    let demo = Demo::with_arguments(&["--lang", "zh"]);
    demo.wait_for_nodes();
    // These sleeps are the fault: the stalls outlast an election timeout.
    for _ in 0..2 {
        std::thread::sleep(Duration::from_secs(5));
        let processes = demo.processes();
        for (signal, seconds) in [(Signal::STOP, 6), (Signal::CONT, 0)] {
            // The story may have killed one of them meanwhile.
            processes
                .iter()
                .for_each(|pid| _ = kill_process(*pid, signal));
            std::thread::sleep(Duration::from_secs(seconds));
        }
    }
    check_story(demo, "docs/zh/README.md");
}

#[test]
fn demo_stopped_by_a_signal_leaves_no_process_or_file_behind() {
    for signal in [Signal::INT, Signal::TERM, Signal::HUP] {
        let mut demo = Demo::with_arguments(&["--shell"]);
        demo.wait_for_nodes();
        kill_process_group(Pid::from_child(&demo.process), signal).unwrap();
        let status = demo.process.wait().unwrap();
        assert_eq!(status.code(), Some(128 + signal.as_raw()));
        demo.assert_nothing_is_left();
    }
}

#[test]
fn a_failed_step_fails_the_demo() {
    let mut demo = Demo::with_arguments(&[]);
    demo.wait_for_nodes();
    let directory = fs::read_dir(demo.temporary.path()).unwrap().next();
    fs::remove_file(directory.unwrap().unwrap().path().join("bin/wattle")).unwrap();
    let story = demo.read_until(&[]);
    assert_eq!(demo.process.wait().unwrap().code(), Some(1), "{story}");
    assert!(!story.contains("--shell"), "{story}");
    demo.assert_nothing_is_left();
}

/// The follower has run through the leader's death. The first two nodes die too, and its lines
/// must then be those of an export.
fn check_followed_lines(demo: &mut Demo) {
    let kills = "for node in 1 2; do demo kill $node; demo advance; demo restart; done";
    let export =
        "wattle export --out all && wattle log tail --export all --from 0 --all --json >exported";
    for command in [kills, export] {
        let (screen, code) = demo.type_in(command);
        assert_eq!(code, 0, "{screen}");
    }

    let home = PathBuf::from(demo.type_in("pwd").0.trim());
    let lines = |name| {
        fs::read_to_string(home.join(name))
            .unwrap()
            .replace("\"is_sealed\":false", "\"is_sealed\":true")
    };
    let exported = lines("exported");
    let has_all = || {
        Ok(Some(lines("followed"))
            .filter(|it| it.len() >= exported.len() || lines("errors").contains("error")))
    };
    let followed = wait_for("the follower", PATIENCE, has_all).unwrap();
    assert!(followed.lines().count() > 10_000, "{}", lines("errors"));
    assert_eq!(
        followed.lines().zip(exported.lines()).find(|(a, b)| a != b),
        None
    );
    assert!(followed.starts_with(&exported), "{}", lines("errors"));
    demo.type_in("kill %1; wait");
}

/// Types a page's transcripts, and returns their commands.
fn type_transcripts(demo: &mut Demo, name: &str) -> Vec<String> {
    let mut commands = Vec::<String>::new();
    for block in blocks(name, "console") {
        for step in block.split(PROMPT).skip(1) {
            let (command, shown) = step.split_once('\n').unwrap();
            let (screen, code) = demo.type_with_contract(command);
            let is_forged = commands.last().is_some_and(|it| it.contains("| dd "));
            assert_eq!(code, if is_forged { 5 } else { 0 }, "{command}\n{screen}");
            check(name, &format!("{PROMPT}{command}\n"), shown, &screen);
            commands.push(command.to_owned());
        }
    }
    commands
}

#[test]
fn the_readme_works_as_typed_into_the_shell() {
    let Some(mut demo) = Demo::shell() else {
        return;
    };

    let commands = type_transcripts(&mut demo, "README.md");
    let chinese = blocks("docs/zh/README.md", "sh")[2..4].concat();
    assert_eq!(Vec::from_iter(chinese.lines()), commands);

    demo.enter("exit");
    assert!(demo.process.wait().unwrap().success());
}

#[test]
fn pages_show_what_a_roof_lost_by_selling_after_dark() {
    let Some(mut demo) = Demo::shell() else {
        return;
    };
    let buyer = "wattle --key keys/data-centre.pem";
    let mut run = |command: &str| {
        let (screen, code) = demo.type_with_contract(command);
        assert_eq!(code, 0, "{command}\n{screen}");
        screen
    };
    run("wattle contract offer --buyer data-centre --tariff-share 77");
    run(&format!("{buyer} contract accept ID"));
    run("wattle sell 400kWh --price 0.50 --at 19:00-20:00");
    run(&format!("{buyer} buy 400kWh --price 0.80 --at 19:00-20:00"));
    run("wattle sell 80kWh --price 0.50 --at 21:00-22:00 --yes");
    run("demo advance 21:15");
    run("wattle cancel --all");
    run("demo advance 22:00");
    run(r#"wattle sell 20kWh --price 0.50 --at "tomorrow 12:00" --yes"#);

    let mut pages = |command: &str| {
        let session = Session::open(run(&format!("{command} open --print 2>/dev/null")).trim());
        let park = session.page("/");
        let own = Regex::new(r"/participants/\d+")
            .unwrap()
            .find(&park)
            .unwrap();
        check_chinese_pages(&session, own.as_str());
        ["", "/trade", "/energy", "/bills/2026-10"]
            .map(|path| session.page(&format!("{}{path}", own.as_str())))
    };
    let [home, trade, ..] = pages("wattle");
    let missing = "You sold 400.000 kWh that you did not deliver";
    assert!(home.contains(missing), "{home}");
    // The sale brought 400 kWh at 0.65, and the grid replaced them at 0.979911.
    for part in [missing, "391.96 CNY, against sales of 260.00", "-131.96"] {
        assert!(trade.contains(part), "{part}: {trade}");
    }
    for part in ["Sell 80 kWh", "21:00–22:00", "40.000 kWh was cancelled"] {
        assert!(trade.contains(part), "{part}: {trade}");
    }
    let [_, _, energy, bill] = pages(buyer);
    assert!(bill.contains("The grid supplied 400"), "{bill}");
    let replaced = Regex::new(r"(?s)In a seller.s place.*?<b>(\d+)").unwrap();
    assert_eq!(&replaced.captures(&energy).unwrap()[1], "400");

    demo.enter("exit");
    assert!(demo.process.wait().unwrap().success());
}

/// Follows a tenant's links, and expects no English sentence on one page of each kind.
fn check_chinese_pages(session: &Session, home: &str) {
    let link = Regex::new(&format!(r##"href="({home}/[^"#]*)"##)).unwrap();
    let number = Regex::new(r"\d+").unwrap();
    let markup = Regex::new(r"(?s)<code.*?</code>|<script.*?</script>|<[^>]*>").unwrap();
    let english = Regex::new("([A-Za-z][a-z']+,? ){3}").unwrap();

    let mut paths = vec![home.to_owned()];
    let mut kinds = std::collections::BTreeSet::new();
    while let Some(path) = paths.pop() {
        let is_page = !path.contains("csv") && !path.contains(".zip") && !path.contains("lang=");
        if !is_page || !kinds.insert(number.replace_all(&path, "0").into_owned()) {
            continue;
        }
        let page = session.page(&path);
        paths.extend(
            link.captures_iter(&page)
                .map(|found| found[1].replace("&amp;", "&")),
        );

        let separator = if path.contains('?') { '&' } else { '?' };
        let page = session.page(&format!("{path}{separator}lang=zh"));
        let main = page
            .split_once("<main")
            .unwrap()
            .1
            .split_once('>')
            .unwrap()
            .1;
        let text = markup.replace_all(main, "\n");
        assert!(
            !english.is_match(&text),
            "{path}: {:?}",
            english.find(&text)
        );
    }
    assert!(kinds.len() >= 8, "{kinds:?}");
}

/// `testnet/recovery/buildings` types the guide's commands on separate machines.
#[test]
fn the_readmes_add_a_building_with_the_commands_of_its_guide() {
    let guide = blocks("docs/guides/operator/buildings.md", "sh").concat();
    for readme in ["README.md", "docs/zh/README.md"] {
        let block = &blocks(readme, "sh")[1];
        assert!(block.contains("node join"), "{block}");
        for line in block.lines() {
            let command = line.split('#').next().unwrap().trim();
            assert!(guide.contains(command), "{readme}: {command}");
        }
    }
}

#[test]
fn the_guide_and_the_tutorial_work_as_typed_into_the_shell() {
    let Some(mut demo) = Demo::shell() else {
        return;
    };

    let follow = "wattle log tail --follow --from 0 --all --json";
    demo.type_in(&format!("{follow} >followed 2>errors &"));
    let commands = type_transcripts(&mut demo, "docs/guides/demo.md");
    let chinese = blocks("docs/zh/demo.md", "sh").concat();
    assert_eq!(Vec::from_iter(chinese.lines()), commands);

    check_followed_lines(&mut demo);

    // The tutorial starts in the morning, in an empty directory.
    assert_eq!(demo.type_in("rm -r audit; demo advance 11:00").1, 0);
    for command in blocks("docs/tutorials/first-trade.md", "sh")[1..]
        .concat()
        .lines()
    {
        let (screen, code) = demo.type_with_contract(command);
        assert_eq!(code, 0, "{command}\n{screen}");
        if command.contains("contract accept") {
            assert!(screen.contains("CNY less than doing nothing"), "{screen}");
        }
    }
    demo.enter("exit");
    assert!(demo.process.wait().unwrap().success());
    demo.assert_nothing_is_left();
}
