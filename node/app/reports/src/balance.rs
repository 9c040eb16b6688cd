//! A tenant's account balance and what is due, as every page and command shows them.

use serde::Serialize;
use tr::tr;
use wattle_client::api::Balance;
use wattle_market::units::Money;
use wattle_words::shown;

use crate::account::{Customer, EntryKind, fen};
use crate::overview::Dues;
use wattle_words::date::Date;

const YUAN: i128 = 1_000_000_000;

/// One account after all usage so far. Amounts are nano-yuan in whole fen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AccountSummary {
    /// Whether the tenant pays in advance.
    pub is_prepaid: bool,
    /// Payments less all charges, billed or not.
    pub balance: i128,
    /// Billed and unpaid.
    pub amount_due: i128,
    /// The earliest due date of that amount.
    pub due_date: Option<Date>,
    /// The part of `amount_due` that is past its due date.
    pub overdue: i128,
    /// What remains of the payments after all bills.
    pub paid_in_advance: i128,
    /// The charges of months that are not closed.
    pub not_billed: i128,
    /// The overdraft that the office allows.
    pub credit_limit: i128,
    /// The collateral of open orders and unsettled trades.
    pub collateral: i128,
    /// What new orders may use as collateral.
    pub available: i128,
    /// The part of the balance that the draft credits, but the ledger has not posted.
    pub unposted_credit: i128,
    /// The part of `paid_in_advance` that bills credited for sales, and that is not paid out yet.
    #[serde(skip)]
    owed: i128,
    /// Whether the latest bill was a credit.
    #[serde(skip)]
    is_seller: bool,
    #[serde(skip)]
    is_landlord: bool,
    /// Whether the unbilled charges are at prices that nobody has stated.
    #[serde(skip)]
    pub has_unstated_prices: bool,
    /// What the ledger accepts as collateral, which ignores the draft.
    #[serde(skip)]
    posted_available: i128,
}

impl AccountSummary {
    /// `unbilled` is what the draft adds to the posted charges.
    pub fn new(
        customer: &Customer,
        posted: &Balance,
        unbilled: Money,
        today: Date,
    ) -> AccountSummary {
        let dues = Dues::of(customer, today);
        let unbilled = i128::from(unbilled.0);
        let balance = fen(i128::from(posted.balance.0) - unbilled);
        let unposted_credit = (balance - fen(posted.balance.0.into())).max(0);
        let [credit_limit, collateral] =
            [posted.credit_limit, posted.reserved].map(|it| fen(it.0.into()));
        let latest = customer
            .entries
            .iter()
            .rfind(|it| matches!(it.kind, EntryKind::Bill));
        AccountSummary {
            owed: customer.proceeds(),
            is_seller: latest.is_some_and(|it| it.amount < 0),
            is_prepaid: customer.is_prepaid,
            balance,
            amount_due: dues.outstanding,
            due_date: dues.due,
            overdue: dues.overdue,
            paid_in_advance: dues.prepaid,
            not_billed: dues.prepaid - dues.outstanding - balance,
            credit_limit,
            collateral,
            // The ledger does not know the draft, so it cannot accept orders on a drafted credit.
            available: (balance + credit_limit - collateral - unposted_credit).max(0),
            unposted_credit,
            is_landlord: customer.is_landlord,
            has_unstated_prices: false,
            posted_available: fen(posted.available.0.into()),
        }
    }

    /// Whether the tenant pays bills after receiving them.
    pub fn is_postpaid(&self) -> bool {
        !self.is_prepaid && !self.is_landlord
    }

    /// How far a prepaid account is overdrawn beyond its credit limit. Sellers are exempt: after a
    /// payout they appear overdrawn until their generation is read.
    pub fn shortfall(&self) -> i128 {
        if self.is_prepaid && !self.is_landlord && !self.is_seller {
            (-self.balance - self.credit_limit).max(0)
        } else {
            0
        }
    }

    /// Labeled amounts, starting with the most important. Each total is explained by the others.
    pub fn figures(&self) -> Vec<(String, i128)> {
        let nonzero = |label: String, amount: i128| (amount != 0).then_some((label, amount));
        let balance = Some((tr!("Account balance"), self.balance));
        let owed = nonzero(tr!("Owed to you"), self.owed);
        let figures = if self.is_postpaid() {
            [
                owed.or(Some((tr!("Amount due"), self.amount_due))),
                nonzero(tr!("Paid in advance"), self.paid_in_advance - self.owed),
                match self.not_billed {
                    ..0 => nonzero(tr!("Earnings not billed yet"), -self.not_billed),
                    _ => nonzero(tr!("Charges not billed yet"), self.not_billed),
                },
                balance,
            ]
        } else {
            let remaining = (
                tr!("Remaining credit"),
                (self.balance + self.credit_limit).max(0),
            );
            let limit = nonzero(tr!("Credit limit"), self.credit_limit);
            [balance, limit.clone(), limit.and(Some(remaining)), owed]
        };
        figures.into_iter().flatten().collect()
    }

    /// The same as [`AccountSummary::request`], without repeating an amount that is shown.
    pub fn request_beside(&self, amount: i128) -> Option<PaymentRequest> {
        let mut request = self.request()?;
        let (requested, title) = if !request.is_late {
            (self.amount_due, tr!("Unpaid"))
        } else if self.overdue > 0 {
            (self.overdue, tr!("Overdue"))
        } else {
            (self.shortfall(), tr!("Your account is in arrears"))
        };

        if requested == amount.abs() {
            request.title = title;
        }
        Some(request)
    }

    /// The most urgent request for payment, as a title and an instruction.
    pub fn request(&self) -> Option<PaymentRequest> {
        let (is_late, title, text) = match self.due_date {
            Some(due) if self.overdue > 0 => (
                true,
                tr!("{} is overdue", shown::money(self.overdue)),
                tr!("Payment was due on {}. Please pay now.", due),
            ),
            _ if self.shortfall() > self.amount_due && !self.has_unstated_prices => (
                true,
                tr!(
                    "Your account is {} in arrears",
                    shown::money(self.shortfall())
                ),
                tr!("This includes unbilled usage. Please top up."),
            ),
            Some(due) => (
                false,
                tr!("{} is due", shown::money(self.amount_due)),
                tr!("Please pay by {}.", due),
            ),
            None => return None,
        };
        Some(PaymentRequest {
            is_late,
            title,
            text,
        })
    }

    /// What is available for orders, and why.
    pub fn order_funds(&self) -> String {
        if self.available == 0 && self.posted_available > 0 {
            tr!(
                "Your charges so far exceed your funds. Until they are posted, the ledger still \
                 accepts orders with collateral of up to {}.",
                shown::money(self.posted_available)
            )
        } else if self.available > 0 || self.credit_limit > 0 || self.balance > 0 {
            self.funds_calculation()
        } else if self.is_postpaid() {
            tr!(
                "Orders need an advance payment or a credit limit. Automatic trading needs neither."
            )
        } else {
            tr!("Top up your account to place orders.")
        }
    }

    /// The funds for orders, which are negative if the account is overdrawn.
    fn headroom(&self) -> i128 {
        self.balance + self.credit_limit - self.collateral - self.unposted_credit
    }

    /// The funds for orders as a sum of their parts.
    pub fn funds_calculation(&self) -> String {
        let mut sum = tr!("account balance {}", shown::yuan(self.balance));
        sum += &tr!(" + credit limit {}", shown::yuan(self.credit_limit));
        if self.collateral != 0 {
            sum += &tr!(" − collateral {}", shown::yuan(self.collateral));
        }
        if self.unposted_credit != 0 {
            sum += &tr!(
                " − credits not posted yet {}",
                shown::yuan(self.unposted_credit)
            );
        }
        tr!(
            "Available for orders: {}",
            format!("{} = {sum}", shown::money(self.headroom()))
        )
    }

    /// How to get enough funds for an order that needs this much collateral.
    pub fn funds_remedy(&self, needed: Money) -> String {
        // The next whole yuan also covers the rounding of the balance and the collateral.
        let missing =
            (i128::from(needed.0) - self.headroom() + YUAN / 100).max(0) / YUAN * YUAN + YUAN;
        let remedy = tr!(
            "ask the park office for a credit limit of at least {0}, or pay in {1}",
            shown::money(self.credit_limit + missing),
            shown::money(missing)
        );
        if self.available > 0 {
            tr!("reduce the quantity, {}", remedy)
        } else {
            remedy
        }
    }
}

/// A request to pay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PaymentRequest {
    /// Whether the account is in arrears.
    pub is_late: bool,
    /// What is owed.
    pub title: String,
    /// What to do.
    pub text: String,
}
