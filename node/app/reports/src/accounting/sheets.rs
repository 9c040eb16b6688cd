//! The columns of the voucher and VAT files.

use tr::tr;

use super::{Journal, VatLine};
use crate::markup::divide;
use crate::sheet::{Cell, Sheet};

impl Journal {
    /// One row for each debit or credit.
    pub fn voucher_sheet(&self) -> Sheet {
        let rows = self.vouchers.iter().flat_map(|voucher| {
            voucher.lines.iter().map(move |line| {
                vec![
                    Cell::Date(voucher.date),
                    Cell::text(voucher.number),
                    Cell::text(&voucher.description),
                    Cell::text(&line.account),
                    Cell::text(&line.name),
                    Cell::yuan(line.debit),
                    Cell::yuan(line.credit),
                    Cell::text(voucher.participant),
                    Cell::text(&line.party),
                    Cell::text(&voucher.document),
                    Cell::text(&voucher.voucher_type),
                ]
            })
        });
        Sheet {
            title: tr!("Vouchers"),
            header: vec![
                tr!("Date"),
                tr!("Voucher"),
                tr!("Description"),
                tr!("Account code"),
                tr!("Account name"),
                tr!(">Debit"),
                tr!(">Credit"),
                tr!("Customer ID"),
                tr!("Customer"),
                tr!("Document"),
                tr!("Voucher type"),
            ],
            rows: rows.collect(),
        }
    }

    /// One row for each invoice line. Rows with the same serial number form one invoice.
    pub fn vat_sheet(&self) -> Sheet {
        Sheet {
            title: tr!("VAT invoice lines"),
            header: vec![
                tr!("Invoice serial"),
                tr!("Invoice kind"),
                tr!("Date"),
                tr!("Seller's name"),
                tr!("Seller's tax ID"),
                tr!("Buyer's name"),
                tr!("Buyer's tax ID"),
                tr!("Buyer's address"),
                tr!("Buyer's bank"),
                tr!("Buyer's account"),
                tr!("Item name"),
                tr!("Tax code"),
                tr!("Unit"),
                tr!(">Quantity"),
                tr!(">Net unit price"),
                tr!(">Net amount"),
                tr!(">VAT rate"),
                tr!(">VAT"),
                tr!(">Gross amount"),
                tr!("Original bill"),
            ],
            rows: self.vat_invoices.iter().map(VatLine::row).collect(),
        }
    }
}

impl VatLine {
    fn row(&self) -> Vec<Cell> {
        let (suffix, kind) = match (self.is_incoming, self.is_red) {
            (false, false) => ("", tr!("to issue")),
            (false, true) => ("-R", tr!("to issue, red-letter")),
            (true, false) => ("-IN", tr!("to receive")),
            (true, true) => ("-IN-R", tr!("to receive, red-letter")),
        };
        let seller = &self.seller;
        let buyer = &self.buyer;
        let mut row = vec![
            Cell::Text(format!("{}{suffix}", self.document)),
            Cell::Text(kind),
            Cell::Date(self.date),
        ];
        let texts = [
            &seller.legal_name,
            &seller.tax_id,
            &buyer.legal_name,
            &buyer.tax_id,
            &buyer.address,
            &buyer.bank,
            &buyer.bank_account,
            &self.item,
            &self.code,
        ];
        row.extend(texts.map(Cell::text));
        // Ten decimals keep quantity times price within half a fen of the amount.
        let price = self
            .energy
            .map(|energy| divide(self.net.abs() * 10_000, energy.abs()));
        let rate = i128::from(self.vat_basis_points);
        row.extend([
            Cell::text(self.energy.map_or("", |_| "千瓦时")),
            Cell::optional(self.energy, 3),
            Cell::optional(price, 10),
            Cell::yuan(self.net),
            if rate % 100 == 0 {
                Cell::Number(rate / 100, 2)
            } else {
                Cell::Number(rate, 4)
            },
            Cell::yuan(self.vat),
            Cell::yuan(self.gross),
            Cell::Text(self.original.clone().unwrap_or_default()),
        ]);
        row
    }
}
