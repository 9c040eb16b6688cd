//! The commands of the study guides, in both languages.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::small_park::{NODE, wattle};

fn guide(directory: &str) -> String {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    fs::read_to_string(docs.join(directory).join("study.md")).unwrap()
}

fn commands(guide: &str) -> Vec<&str> {
    let blocks = guide.split("```sh\n").skip(1);
    blocks
        .flat_map(|block| block.split("```").next().unwrap().lines())
        .collect()
}

/// Runs a line in a shell, and returns its standard output and standard error.
fn typed(line: &str, directory: &Path) -> (String, String) {
    let programs = [wattle(), NODE.into()].map(|it| it.parent().unwrap().to_owned());
    let output = Command::new("/bin/sh")
        .args(["-c", line])
        .current_dir(directory)
        .env_clear()
        .env("PATH", std::env::join_paths(programs).unwrap())
        .output()
        .unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (text(output.stdout), text(output.stderr))
}

#[test]
fn commands_in_the_english_and_chinese_study_guides_succeed() {
    let directory = tempfile::tempdir().unwrap();
    let directory = directory.path();
    let guides = ["guides", "zh"].map(guide);
    let [english, chinese] = guides.each_ref().map(|guide| commands(guide));
    assert!(english.len() >= 5 && english.len() == chinese.len());
    assert_eq!(english[0], chinese[0]);
    let tour = include_str!("../../docs/guides/demo.md");
    assert!(english[..2].iter().all(|line| tour.contains(line)));
    typed(english[0], directory);

    let (summary, progress) = typed(english[1], directory);
    assert!(progress.contains(" 50%\n"), "{progress}");
    let quoted = guides[0].split("```text\n").nth(1).unwrap();
    let quoted = quoted.split("```").next().unwrap();
    assert!(summary.contains(quoted), "{summary}");

    // Six days are enough for the other commands, and are not extended to a year.
    let file = directory.join("park.csv");
    let year = fs::read_to_string(&file).unwrap();
    let days: Vec<&str> = year.lines().take(1 + 6 * 96).collect();
    fs::write(&file, days.join("\n")).unwrap();
    for (lines, language) in [(&english[2..], "en"), (&chinese[1..], "zh-CN")] {
        for line in lines {
            typed(line, directory);
            let name = line.split("--out ").nth(1);
            let name = name.map_or("study.html", |rest| rest.split(' ').next().unwrap());
            let report = fs::read_to_string(directory.join(name)).unwrap();
            assert!(
                report.contains(&format!("<html lang=\"{language}\"")),
                "{line}"
            );
        }
    }
}
