//! A running node's history directory is a valid export, however it is read.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Output;

use wattle_formats::log::{Checkpoint, Note};
use wattle_testnet::park::wait_for;
use wattle_verify::directory::Directory;

use crate::patience::PATIENCE;
use crate::small_park::SmallPark;
use crate::wording;

/// The number of new checkpoints to test with.
const ROUNDS: usize = 4;

struct ExportFixture {
    park: SmallPark,
    history: PathBuf,
}

impl ExportFixture {
    fn run(&self, line: &str) -> Output {
        let policy = self.park.park.folder().join("policy");
        let line = line
            .replace("POLICY", policy.to_str().unwrap())
            .replace("HISTORY", self.history.to_str().unwrap())
            .replace(
                '@',
                &format!("{}/", self.park.folder.path().to_str().unwrap()),
            );
        // The node settles another interval while the command reads its directory.
        self.pass_interval();
        let mut command = std::process::Command::new(&self.park.wattle);
        command
            .args(line.split_whitespace())
            .env("WATTLE_DATA_DIR", self.park.folder.path().join("auditor"))
            .env_remove("WATTLE_URL");
        command.output().unwrap()
    }

    fn pass_interval(&self) {
        let park = &self.park.park;
        let first = self.park.profile.first_interval.settlement_due();
        park.advance_to(park.now().plus_millis(900_000).max(first))
            .unwrap();
    }

    #[track_caller]
    fn done(&self, line: &str) -> String {
        let output = self.run(line);
        let stderr = String::from_utf8_lossy(&output.stderr);
        let stdout = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success(), "{line}: {stderr}{stdout}");
        stdout
    }

    /// Waits for a published checkpoint larger than `beyond`, and returns its size.
    fn published(&self, beyond: u64) -> u64 {
        self.pass_interval();
        let published = wait_for("another seal", PATIENCE, || {
            let bytes = fs::read(self.history.join("checkpoint"))?;
            let size = Checkpoint::parse(Note::parse(&bytes)?.text())?.size();
            Ok((size > beyond).then_some(size))
        });
        published.unwrap()
    }
}

/// Copies like `cp -r` or `rsync`, skipping files that vanish meanwhile.
fn copy(from: &Path, to: &Path, skip: &Path) {
    fs::create_dir_all(to).unwrap();
    let entries = match fs::read_dir(from) {
        Err(error) if error.kind() == ErrorKind::NotFound => return,
        entries => entries.unwrap(),
    };
    for entry in entries {
        let path = entry.unwrap().path();
        let target = to.join(path.file_name().unwrap());
        if path == skip {
            continue;
        }
        if path.is_dir() {
            copy(&path, &target, skip)
        } else {
            match fs::copy(&path, target) {
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                copied => drop(copied.unwrap()),
            }
        }
    }
}

#[test]
fn history_directory_of_a_running_node_verifies_as_an_export() {
    let park = SmallPark::started(31);
    let history = park.park.nodes()[0].data().join("history");
    let it = ExportFixture { park, history };
    let mut size = 0;
    for round in 0..ROUNDS {
        size = it.published(size);
        // Verify the directory in place.
        it.done("verify HISTORY --policy POLICY");
        // A copy that takes the checkpoint first.
        let target = it.park.folder.path().join(format!("copy-{round}"));
        fs::create_dir_all(&target).unwrap();
        let checkpoint = it.history.join("checkpoint");
        fs::copy(&checkpoint, target.join("checkpoint")).unwrap();
        copy(&it.history, &target, &checkpoint);
        it.done(&format!("verify @copy-{round} --policy POLICY"));
        // An export made by the command.
        it.done(&format!("export --from HISTORY --out @export-{round}"));
        it.done(&format!("verify @export-{round} --policy POLICY"));
        let export = Directory::new(it.park.folder.path().join(format!("export-{round}")));
        let report = wattle_verify::verify(&export, &it.park.park.genesis().policy(), &mut |_| {});
        assert_eq!(report.not_covered, Vec::<String>::new());
    }
    let made = it.done("log view @export-3 --policy POLICY --participant offices --out @view");
    wording::assert_values(&made, "offices");
    let verified = it.done("verify @view --policy POLICY --view");
    wording::assert_values(&verified, "offices");
    let written = it.done("log tables @export-3 --policy POLICY --out @tables");
    assert!(written.contains("settlements.csv"), "{written}");
}
