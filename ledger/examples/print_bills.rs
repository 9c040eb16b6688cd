//! Verifies an export against a trust policy, and prints the bills of its closed months.
//!
//! Run it with `cargo run -p wattle-ledger --example print_bills -- EXPORT < POLICY`.
//! `wattle-testnet billing --out park` writes an export with bills, and its policy.

use std::error::Error;
use std::io;

use wattle_ledger::derived::{BillingFact, Fact};
use wattle_ledger::entry::Entry;
use wattle_ledger::log::policy::Policy;
use wattle_ledger::verify::directory::Directory;
use wattle_ledger::verify::entries::Entries;
use wattle_ledger::verify::{Options, verify_with};

fn main() -> Result<(), Box<dyn Error>> {
    let path = std::env::args_os().nth(1);
    let export = Directory::new(path.ok_or("usage: print_bills EXPORT < POLICY")?);
    // The policy names the keys that you trust, so it must not come from the export.
    let policy = Policy::parse(&io::read_to_string(io::stdin())?)?;

    let verified = verify_with(&export, &policy, Options::default(), &mut |_| {});
    let Some(ledger) = verified.ledger else {
        for check in verified.report.claims {
            eprintln!("{}: {:?} {}", check.claim, check.status, check.reason);
        }
        return Err("the export failed verification".into());
    };

    let participants = ledger.state().registry.participants();
    for indexed in Entries::open(&export)? {
        if let Entry::Derived { fact, .. } = indexed?.entry
            && let Fact::Billing(BillingFact::Billed(bill)) = fact
            && let Some(tenant) = participants.get(&bill.participant)
        {
            // Names are the users' text, so their control characters are escaped.
            let name = tenant.name.escape_debug();
            println!("{}  {}  {name}", bill.number(), bill.total);
        }
    }
    Ok(())
}
