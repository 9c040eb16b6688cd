//! A log that each release wrote still replays to the root that its nodes signed.
//!
//! The files in `released/` hold each leaf behind its big-endian 16-bit length. They omit derived
//! entries and seals, which the replay must reproduce. A new release adds a file, and none changes.

use std::io::Read as _;

use flate2::read::GzDecoder;
use wattle_formats::entry::Entry;
use wattle_formats::genesis::Genesis;
use wattle_state::ledger::Ledger;

/// The first two are a trading day. The others close and correct a month, from the fourth on with
/// leases. The fifth and sixth have a reading day and a hand-read two-way meter, whose registers
/// the fifth netted. From the sixth on, they share a common area, and the seventh bills by reading
/// periods. The eighth has a roof, an undelivered order and no main export meter. The ninth has a
/// plant with its own price, pool limits, a restated factor and a utility bill without exports.
/// The tenth comes from a billing sheet, and passes on the lines of its utility bills. The
/// eleventh has grown to three voters, with gateways, payers and a demand charge divided by kVA.
/// The twelfth was restored, and has a replaced inverter, derived profiles and a sheet's fees.
const LOGS: [(&str, u64, &str); 12] = [
    (
        "7532650",
        6_074,
        "e0c4eb97fff606516e32b87c5ce92d6fd5d61b8e72a082d5d1ac174764ceafb8",
    ),
    (
        "31c19c6",
        6_071,
        "fd885783819086aeaa8c72751e6225d2ed2c43c539dd4369c3cb10f7de77b0fd",
    ),
    (
        "19db766",
        28_393,
        "c2a8461f39c41113acfbc3c03634b3a99e07f2a7b0ada5b2681fdf9fd344bbb1",
    ),
    (
        "2f6a089",
        19_564,
        "df59aad91efda9d9f96021c1feca50a7d768a96078e6667c7a806f5f3db52a0c",
    ),
    (
        "31f243d6",
        16_370,
        "68e867eacb41417e4dd79ff5230863027e8b8036d48641cde672279c35c3e48e",
    ),
    (
        "a4e13903",
        18_705,
        "b1d5f25c51641fb414bb450765a1d3cf80f47d40357fc2bb99752e5178d889d6",
    ),
    (
        "618969b3",
        17_075,
        "c33c053e81119328a8c5687610aab883bbebb273711f9532ae20b87b44e6335b",
    ),
    (
        "6cbedd15",
        5_305,
        "95eb25bb15445dc0e21848a1f6101b9efca1444f033ce82de27f751314cb02f7",
    ),
    (
        "c9319961",
        35_459,
        "64cc9d11e8a5b35ef4b5cd125c3420b04646312651b861a2b9f654eed7a4ef07",
    ),
    (
        "e2602c7d",
        40_489,
        "5bf5b724dfd6a9837740b1ccc6f6fb25383485759fe66d096cf0902b6789bddb",
    ),
    (
        "973a928b",
        32_872,
        "aca510ee2debe6069fdb053dd11fec7e7057aa394aafa22ec01406d5f9d4e803",
    ),
    (
        "8689d577",
        29_963,
        "d01802005714304bbbcd1717cd2fe637b0e84103aeb6377d15d8960c605c5fee",
    ),
];

fn entries(release: &str) -> Vec<Entry> {
    let path = format!("{}/tests/released/{release}.gz", env!("CARGO_MANIFEST_DIR"));
    let mut bytes = Vec::new();
    let mut all = Vec::new();
    GzDecoder::new(std::fs::File::open(path).unwrap())
        .read_to_end(&mut bytes)
        .unwrap();
    let mut rest = &bytes[..];
    while let Some((length, after)) = rest.split_first_chunk() {
        let (leaf, after) = after.split_at(u16::from_be_bytes(*length).into());
        all.push(Entry::decode(leaf).unwrap());
        rest = after;
    }
    all
}

#[test]
fn stored_log_of_each_release_replays_to_its_signed_root() {
    for (release, size, root) in LOGS {
        let all = entries(release);
        let Entry::Genesis(genesis) = &all[0] else {
            panic!("{release} has no genesis")
        };
        let mut ledger = Ledger::found(&Genesis::parse(genesis).unwrap());
        for batch in all[1..].chunk_by(|_, next| !next.begins_batch()) {
            ledger.replay_entries(batch.iter()).unwrap();
        }
        assert_eq!(
            (ledger.size(), &*ledger.root().to_string()),
            (size, root),
            "{release}"
        );
    }
}
