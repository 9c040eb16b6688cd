//! The examples in `docs/guides/operator/import-readings.md` work, and the reference documents
//! every `--as` option.

use std::fs;
use std::process::Command;

const PAGE: &str = include_str!("../../docs/guides/operator/import-readings.md");
const OPTIONS: &str = include_str!("../../docs/reference/import-options.md");

/// The blocks of code in one language, in their order.
fn blocks(language: &str) -> Vec<&'static str> {
    let start = format!("```{language}\n");
    let blocks = PAGE.split(&start[..]).skip(1);
    blocks
        .map(|block| block.split("```").next().unwrap())
        .collect()
}

#[test]
fn each_documented_csv_example_settles_with_its_documented_command() {
    let files = blocks("csv");
    let commands = blocks("sh");
    assert!(files.len() >= 3 && files.len() == commands.len());
    let folder = tempfile::tempdir().unwrap();
    for (file, command) in files.iter().zip(&commands) {
        let words: Vec<&str> = command.split_whitespace().collect();
        let [program, arguments @ ..] = &words[..] else {
            panic!("no command under {file}");
        };
        assert_eq!(*program, "wattle-testnet");
        let name = arguments
            .iter()
            .skip_while(|word| **word != "--data")
            .nth(1);
        fs::write(folder.path().join(name.unwrap()), file).unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_wattle-testnet"))
            .args(arguments)
            .current_dir(folder.path())
            .output()
            .unwrap();
        let shown = String::from_utf8_lossy(&output.stdout);
        assert!(shown.contains("\nPASS "), "{command}{output:?}");
        // The documented command needs no further options, so only gaps may be flagged.
        let flags = shown.lines().filter(|line| line.starts_with("flag: "));
        let others: Vec<_> = flags
            .filter(|flag| !flag.contains("no reading for"))
            .collect();
        assert!(others.is_empty(), "{command}{others:#?}");
    }
}

#[test]
fn every_import_option_is_documented() {
    for word in wattle_files::WORDS.replace(" or ", ", ").split(", ") {
        let written = match word.split_once('=') {
            Some((name, _)) => format!("`{name}="),
            None => format!("`{word}`"),
        };
        assert!(
            OPTIONS.contains(&written),
            "docs/reference/import-options.md lacks {written}"
        );
    }
}
