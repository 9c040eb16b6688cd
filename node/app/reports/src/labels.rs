//! Labels that several reports share.

use tr::tr;
use wattle_client::api::{ChargeKind, Extent};
use wattle_formats::bill::LineKind;
use wattle_formats::registration::{MeterKind, Role};
use wattle_market::point::BuildingId;
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;

/// What a posting is for, in a word.
pub fn kind_name(kind: PostingKind) -> String {
    match kind {
        PostingKind::Forward => tr!("forward trades"),
        PostingKind::Pool => tr!("surplus pool"),
        PostingKind::Grid => tr!("grid"),
        PostingKind::Balancing => tr!("imbalance"),
        PostingKind::Wheeling => tr!("wheeling"),
        PostingKind::Replacement => tr!("grid balancing"),
    }
}

/// What a meter counts, in a word.
pub fn meter_name(kind: MeterKind) -> String {
    match kind {
        MeterKind::Generation => tr!("generation"),
        MeterKind::Load => tr!("load"),
        MeterKind::Charge => tr!("charge"),
        MeterKind::Discharge => tr!("discharge"),
        MeterKind::Import => tr!("import"),
        MeterKind::Export => tr!("export"),
    }
}

/// The name of a key's role.
pub fn role_name(role: Role) -> String {
    match role {
        Role::Registrar => tr!("registrar"),
        Role::Treasurer => tr!("treasurer"),
        Role::Regulator => tr!("regulator"),
        Role::Clerk => tr!("office browser"),
        Role::Meter(meter) => tr!("meter {meter}", meter),
        Role::Tenant(participant) => tr!("tenant {}", participant),
        Role::Delegate(participant) => tr!("delegate of tenant {}", participant),
        Role::Node(node) => tr!("node {node}", node),
    }
}

/// A metering point, as in `point 3`.
pub fn point_name(point: PointId) -> String {
    tr!("point {}", point.0)
}

/// The footer that says up to which ledger entry a response is saved and signed.
pub fn extent_text(log: &Extent) -> String {
    let Extent { committed, sealed } = *log;
    if sealed == committed {
        return tr!(
            "as of entry {}, all signed by the nodes",
            committed.saturating_sub(1)
        );
    }
    tr!(
        "as of entry {0}; entries after {1} are saved but not yet signed by the nodes",
        committed.saturating_sub(1),
        sealed.saturating_sub(1)
    )
}

/// The footnote for figures that come from the draft.
pub fn unposted_text() -> String {
    tr!("* includes late readings or corrected prices, which are posted when the month closes.")
}

/// The label of a charge or credit for a closed month.
pub(crate) fn charge_name(kind: ChargeKind) -> String {
    match kind {
        ChargeKind::Demand => tr!("monthly demand charges"),
        ChargeKind::Fees => tr!("monthly fixed fees"),
        ChargeKind::Covered => tr!("arrears covered by others"),
        ChargeKind::Cut => tr!("share of a default"),
        ChargeKind::Residue => tr!("billing difference"),
        ChargeKind::Repaid => tr!("true-up of earlier estimates"),
        ChargeKind::Billed => tr!("loss uplift, cap refund and rounding"),
        ChargeKind::Note => tr!("debit and credit notes"),
        ChargeKind::Resale => tr!("resale cap refund"),
    }
}

/// The name of a line on a bill or note.
pub fn line_name(kind: LineKind) -> String {
    match kind {
        LineKind::GridEnergy => tr!("Grid energy"),
        LineKind::SupplyBought => tr!("Contract solar bought"),
        LineKind::ForwardBought => tr!("Bought by order"),
        LineKind::PoolBought => tr!("Bought in the surplus pool"),
        LineKind::Shortfall => tr!("Sold but not delivered"),
        LineKind::Wheeling => tr!("Wheeling charge"),
        LineKind::TrueUp => tr!("True-up of earlier estimates"),
        LineKind::Demand => tr!("Demand charge"),
        LineKind::Capacity => tr!("Capacity charge"),
        LineKind::Steps => tr!("Tier surcharge"),
        LineKind::PowerFactor => tr!("Power factor adjustment"),
        LineKind::Overrun => tr!("Excess demand charge"),
        LineKind::Losses => tr!("Loss uplift"),
        LineKind::CapRefund => tr!("Resale cap refund"),
        LineKind::Other => tr!("Other adjustment"),
        LineKind::Fee => tr!("Fixed fee"),
        LineKind::LateFee => tr!("Late payment fee"),
        LineKind::WriteOff => tr!("Write-off"),
        LineKind::FeedIn => tr!("Sold to the grid"),
        LineKind::Export => tr!("Other exports"),
        LineKind::SupplySold => tr!("Contract solar sold"),
        LineKind::ForwardSold => tr!("Sold by order"),
        LineKind::PoolSold => tr!("Sold in the surplus pool"),
        LineKind::Excess => tr!("Bought but not used"),
        LineKind::SalesTrueUp => tr!("True-up of earlier sales"),
        LineKind::ValleyDeduction => tr!("Valley deduction"),
    }
}

/// Building IDs are numbers. From this ID on, each letter has 100 of them: A, A1 to A99, then B.
const LETTERED_BUILDINGS: u16 = 60_000;

/// The ID of a building such as `A` or `B2`.
pub fn lettered_building(letter: char, number: u16) -> Option<BuildingId> {
    let index = letter.to_digit(36)?.checked_sub(10)? as u16;
    (number < 100).then(|| BuildingId(LETTERED_BUILDINGS + 100 * index + number))
}

/// A building's number, or its letter with any number.
pub fn building_name(BuildingId(id): BuildingId) -> String {
    let lettered = id.checked_sub(LETTERED_BUILDINGS).and_then(|rest| {
        let letter = char::from_digit(u32::from(rest / 100) + 10, 36)?.to_ascii_uppercase();
        Some(match rest % 100 {
            0 => letter.to_string(),
            number => format!("{letter}{number}"),
        })
    });
    lettered.unwrap_or_else(|| id.to_string())
}

/// A text that may begin with a participant's name, on one line. The landlord's default name is
/// translated.
pub fn shown_name(text: &str) -> String {
    let text = wattle_words::text::one_line(text);
    match text.strip_prefix("park-operator") {
        Some(rest) if rest.is_empty() || rest.starts_with(" · ") => tr!("park-operator") + rest,
        _ => text,
    }
}
