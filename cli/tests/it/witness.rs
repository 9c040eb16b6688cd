//! A witness process that is initialized, killed, restarted and shown two conflicting histories.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Stdio};

use wattle_client::witness::{WitnessClient, WitnessError};
use wattle_formats::hash::Hash;
use wattle_formats::log::note::{Note, VerifierKey};
use wattle_formats::log::policy::Policy;
use wattle_formats::log::proof::{LeafHashes, prove_consistency};
use wattle_formats::log::tree::leaf_hash;
use wattle_formats::log::{Checkpoint, Cosignature, Tree};
use wattle_formats::registration::NodeId;

use super::parks::Park;
use super::program::{CommandOutput, command, wattle};
use crate::patience::PATIENCE;
use crate::wording;

/// A running witness; it is killed when the test ends.
struct WitnessProcess {
    child: Child,
    url: String,
}

impl WitnessProcess {
    fn start(folder: &Path) -> WitnessProcess {
        let config = folder.join("witness.toml");
        let mut child = command(folder)
            .args(["witness", "run", "--config"])
            .arg(&config)
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let stderr = child.stderr.take().unwrap();
        let mut line = String::new();
        BufReader::new(stderr).read_line(&mut line).unwrap();
        let url = line
            .split_whitespace()
            .find(|word| word.starts_with("http://"))
            .unwrap();
        WitnessProcess {
            url: url.to_owned(),
            child,
        }
    }

    fn client(&self) -> WitnessClient {
        WitnessClient::new(&self.url, PATIENCE, &Default::default(), None).unwrap()
    }
}

impl Drop for WitnessProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn note(park: &Park, hashes: &[Hash]) -> Note {
    let mut tree = Tree::new();
    hashes.iter().for_each(|hash| tree.push(*hash));
    let origin = park.genesis.origin();
    let checkpoint = Checkpoint::new(origin, tree.size(), tree.root()).unwrap();
    let mut note = checkpoint.to_note();
    note.add(checkpoint.sign(&park.node_key("log"))).unwrap();
    let cosigner = park.node_key("cosigner");
    let line = Cosignature::sign(&checkpoint.text(), 1_782_000_000, &cosigner).unwrap();
    let name = park.genesis.cosigner_name(NodeId(1));
    note.add(line.to_note_signature(&name, &cosigner.public()).unwrap())
        .unwrap();
    note
}

fn hashes(park: &Park) -> Vec<Hash> {
    park.leaves().iter().map(|leaf| leaf_hash(leaf)).collect()
}

/// Asks the witness to cosign the checkpoint of these leaf hashes.
fn ask(
    process: &WitnessProcess,
    vkey: &VerifierKey,
    park: &Park,
    hashes: &[Hash],
) -> Result<Note, WitnessError> {
    let mut note = note(park, hashes);
    let mut prove = |old, new| {
        prove_consistency(&mut LeafHashes(hashes), old, new).map_err(|error| error.to_string())
    };
    let line = process.client().cosign(vkey, &note, 0, &mut prove)?;
    note.add(line).unwrap();
    Ok(note)
}

fn init(park: &Park, folder: &Path) -> VerifierKey {
    let policy = park.path("park/policy");
    let words = ["witness", "init", "--name", "witness.example/w1"];
    let words = words.map(str::to_owned).into_iter().chain([
        "--policy".to_owned(),
        policy.to_str().unwrap().to_owned(),
        "--listen".to_owned(),
        "127.0.0.1:0".to_owned(),
    ]);
    let words: Vec<String> = words.collect();
    let made = wattle(folder, &words).succeeded();
    assert!(made.stderr.contains("[[witness]]"), "{made:?}");
    // A second init must not overwrite the first.
    wattle(folder, &words).assert_error_snapshot(1);
    made.stdout.trim().parse().unwrap()
}

#[test]
fn restarted_witness_resumes_and_rejects_a_fork() {
    let park = Park::founded();
    let folder = park.path("witness");
    let vkey = init(&park, &folder);
    let hashes = hashes(&park);
    let process = WitnessProcess::start(&folder);
    ask(&process, &vkey, &park, &hashes[..2]).unwrap();
    ask(&process, &vkey, &park, &hashes[..3]).unwrap();
    drop(process);

    let process = WitnessProcess::start(&folder);
    // Another process cannot have the same folder.
    let second = ["witness", "run", "--config"].map(str::to_owned);
    let config = folder.join("witness.toml").to_str().unwrap().to_owned();
    let words: Vec<String> = second.into_iter().chain([config]).collect();
    wattle(&folder, &words).assert_error_snapshot(1);

    let mut fork = hashes.clone();
    fork[2] = hashes[1];
    assert!(matches!(
        ask(&process, &vkey, &park, &fork[..3]),
        Err(WitnessError::Contradicted { size: 3 })
    ));
    assert!(matches!(
        ask(&process, &vkey, &park, &fork),
        Err(WitnessError::Contradicted { size: 3 })
    ));
    assert!(matches!(
        ask(&process, &vkey, &park, &hashes[..2]),
        Err(WitnessError::Ahead { size: 3 })
    ));
    ask(&process, &vkey, &park, &hashes).unwrap();
    let words = ["--json", "witness", "status", "--witness-url", &process.url];
    let status = wattle(&folder, &words).succeeded().json();
    assert_eq!(status["logs"][0]["size"], hashes.len());
    assert_eq!(status["logs"][0]["contradictions"], 1);
    assert_eq!(status["vkey"], vkey.to_string());
}

#[test]
fn witness_checkpoint_is_compared_with_an_export_offline() {
    let park = Park::founded();
    let folder = park.path("witness");
    let vkey = init(&park, &folder);
    let export = park.export("export");
    let hashes = hashes(&park);
    let process = WitnessProcess::start(&folder);
    let honest = ask(&process, &vkey, &park, &hashes).unwrap();
    drop(process);
    let verify = |view: &Note, extra: &[&str]| -> CommandOutput {
        let path = park.path("view");
        fs::write(&path, view.to_string()).unwrap();
        let policy = park.path("park/policy");
        let words = [
            "verify",
            export.to_str().unwrap(),
            "--policy",
            policy.to_str().unwrap(),
            "--witness",
            path.to_str().unwrap(),
            "--verbose",
        ];
        let words: Vec<&str> = words.iter().chain(extra).copied().collect();
        wattle(&park.path("unused"), &words)
    };
    let key = vkey.to_string();
    let trusted = ["--witness-key", &key];
    let sound = verify(&honest, &trusted).succeeded();
    sound.claim("witnesses", "ok");
    wording::check(
        wording::paragraph_with(&sound.stdout, "witness.example/w1")
            .split_once("witness.example/w1")
            .unwrap()
            .1,
    );

    let mut fork = hashes.clone();
    fork[2] = hashes[1];
    verify(&note(&park, &fork), &[]).assert_error_snapshot(5);
    let mut longer = hashes.clone();
    longer.push(hashes[1]);
    verify(&note(&park, &longer), &[]).assert_error_snapshot(5);

    // A policy with the witness in its quorum, as the command makes it.
    let genesis = park.path("park/genesis");
    let words = ["log", "policy", "--genesis", genesis.to_str().unwrap()];
    let words: Vec<&str> = words.iter().chain(&trusted).copied().collect();
    let policy = wattle(&park.path("unused"), &words).succeeded().stdout;
    let policy = Policy::parse(&policy).unwrap();
    assert!(policy.evaluate(&honest).satisfied);
    assert!(!policy.evaluate(&note(&park, &hashes)).satisfied);
}
