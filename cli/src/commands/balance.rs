//! `wattle balance`: what an account holds.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Balance, Position};
use wattle_reports::draft::{calculated, position_figures};
use wattle_words::document::Block;

use crate::args::WhoArgs;
use crate::failure::Failure;
use crate::output::{Output, Table};
use crate::park::Park;
use crate::participant::Whose;
use crate::settings::Settings;
use crate::shown;
use crate::stage::extent_text;

/// A balance, with its age if the node is out of sync.
#[derive(Serialize)]
struct Dated<'a> {
    #[serde(flatten)]
    balance: &'a Balance,
    #[serde(skip_serializing_if = "Option::is_none")]
    stale_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    position: Option<Position>,
}

pub(super) fn run(
    args: &WhoArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let (client, participant) = park.reader_of(args)?;
    let position = client.position(participant)?;
    let balance = client.balance(participant)?;
    let whose = Whose::of(&park.client.registry()?, participant);
    let mut table = Table::new(&[&whose.to_string(), &tr!(">CNY")]);
    for (name, amount) in [
        (tr!("balance"), i128::from(balance.balance.0)),
        (
            tr!("collateral for orders and trades"),
            balance.reserved.0.into(),
        ),
        (tr!("credit limit"), balance.credit_limit.0.into()),
        (tr!("available for new orders"), balance.available.0.into()),
    ] {
        table.row(vec![name, shown::yuan(amount)]);
    }
    let dated = Dated {
        balance: &balance,
        stale_ms: client.stale_ms(),
        position: position.map(|position| position.with_balance(balance.balance)),
    };
    output.print(&dated, |writer| {
        table.write(writer, "")?;
        if let Some(position) = &dated.position {
            Block::Figures(position_figures(position)).write_text(writer)?;
            writeln!(
                writer,
                "{}",
                calculated(position.calculated_ms, park.offset())
            )?;
        }
        if let Some(warning) = overdraft_warning(&balance) {
            writeln!(writer, "{warning}")?;
        }
        writeln!(writer, "{}", extent_text(&balance.log))
    })
}

/// Warns that the ledger will reject orders for lack of collateral.
pub(super) fn overdraft_warning(balance: &Balance) -> Option<String> {
    (balance.available.0 < 0)
        .then(|| tr!("This account is overdrawn and cannot place orders until it is topped up."))
}
