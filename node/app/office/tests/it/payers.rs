//! A receipt is credited only to a tenant who is known to have paid it.

use wattle_formats::registration::ParticipantId;
use wattle_office::bank::{self, Assigned, Row, Status};
use wattle_reports::account::bill_number;

use super::office::{MILL, Office, SHOP};

/// The row of a statement with this transaction number, payer, amount and memo.
fn row(office: &Office, cells: &str, assigned: Option<ParticipantId>) -> Row {
    let file = format!("date,reference,payer,credit,memo\n2026-11-20,{cells}\n");
    let statement = wattle_files::bank_statement(file.as_bytes(), &Default::default()).unwrap();
    let assigned = Assigned::from_iter(assigned.map(|tenant| (2, Some(tenant))));
    let desk = office.desk();
    let today = desk.park().today();
    bank::rows(&statement.transactions, &desk.customers, &assigned, today).remove(0)
}

#[test]
fn bill_number_alone_credits_only_its_amount_and_never_inside_another_number() {
    let office = Office::before_readings();
    let desk = office.desk();
    let shop = desk.customers.iter().find(|customer| customer.id == SHOP);
    let number = bill_number(shop.unwrap().invoices.invoices[0].month, SHOP);
    let digits = number.replace('-', "");

    // The shop's bill is 2,480 CNY.
    for (cells, is_credited) in [
        (format!("shop,1000,SO{digits}"), true),
        (format!("a director,2480,电费{number}"), true),
        (format!(",2480,{digits}"), true),
        (format!("a stranger,2480,转账 SO{digits}"), false),
        (format!("a stranger,1000,电费 {number}"), false),
        (format!(",1000,{number}"), false),
    ] {
        let row = row(&office, &format!("1,{cells}"), None);
        assert_eq!(row.participant, Some(SHOP), "{cells}");
        assert_eq!(
            (row.status == Status::New, row.held),
            (is_credited, !is_credited),
            "{cells}"
        );
    }
}

#[test]
fn another_tenants_equal_reference_holds_a_receipt_until_its_payer_is_confirmed() {
    for reference in ["1", "000000000000", "202611200001"] {
        let mut office = Office::before_readings();
        let cells = |payer: &str| format!("{reference},{payer},300,电费");
        office.submit(row(&office, &cells("shop"), None).deposit().unwrap());
        assert_eq!(row(&office, &cells("shop"), None).status, Status::Duplicate);

        let second = row(&office, &cells("mill"), None);
        assert_eq!(
            (second.participant, second.held),
            (Some(MILL), true),
            "{second:?}"
        );
        office.submit(row(&office, &cells("mill"), Some(MILL)).deposit().unwrap());
        for (payer, tenant) in [("shop", SHOP), ("mill", MILL)] {
            let again = row(&office, &cells(payer), None);
            assert_eq!(
                (again.status, again.participant),
                (Status::Duplicate, Some(tenant))
            );
        }
    }
}
