//! Statements that assert on the ledger.

use wattle_formats::derived::Fact;
use wattle_formats::registration::MeterKind;
use wattle_market::point::PointId;
use wattle_market::settlement::{Account, PointSettlement};
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::journal::AccountId;

use super::names::Interpreter;
use super::tokens::{Tokens, Unreadable};
use super::{StatementError, at_price, compare};
use crate::harness::solo::postings;

/// A point's settlement line, and the meter kinds whose energy was estimated.
type SettledLine = (PointSettlement, Vec<MeterKind>);

impl Interpreter {
    /// Runs an assertion. Returns `false` if `verb` is not one.
    pub(super) fn checks(
        &mut self,
        verb: &str,
        tokens: &mut Tokens,
    ) -> Result<bool, StatementError> {
        self.checks += 1;
        match verb {
            "clear" => self.cleared(tokens)?,
            "filled" => self.filled(tokens)?,
            "missed" => self.missed(tokens)?,
            "pooled" => self.pooled(tokens)?,
            "energy" => self.energy(tokens)?,
            "credit" | "grid-alone" => self.credit(verb, tokens)?,
            "substituted" => self.substituted(tokens)?,
            "posted" | "adjusted" => self.posted(verb, tokens)?,
            "balance" | "reserved" => self.balance(verb, tokens)?,
            "certificate" => self.certificate(tokens)?,
            "delivered" => self.delivered(tokens)?,
            "standing" => self.standing(tokens)?,
            "frozen" => self.frozen(tokens)?,
            "charged" | "invoiced" | "repaid" => self.month_cost(verb, tokens)?,
            _ => {
                self.checks -= 1;
                return Ok(false);
            }
        }
        tokens.end()?;
        Ok(true)
    }

    fn facts(&mut self) -> Result<impl Iterator<Item = &Fact>, StatementError> {
        Ok(self.park()?.facts().iter().map(|told| &told.fact))
    }

    /// The facts of the current interval's gate and settlement runs.
    fn interval_facts(&mut self) -> Result<impl Iterator<Item = &Fact>, StatementError> {
        let interval = Some(self.interval);
        let facts = self.facts()?;
        Ok(facts.filter(move |fact| fact.place().interval == interval))
    }

    /// `clear E @ P`, `clear nothing`, `clear halted`, `clear without orders`.
    fn cleared(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let expected = if tokens.take("halted") {
            "halted".to_owned()
        } else if tokens.take("without") {
            tokens.expect_word("orders")?;
            "no orders".to_owned()
        } else {
            trade(tokens)?
        };
        let found = self.interval_facts()?.find_map(|fact| match fact {
            Fact::IntervalCleared { price, volume, .. } => Some(at_price(*volume, *price)),
            Fact::AuctionHalted { .. } => Some("halted".to_owned()),
            Fact::ContinuousClosed { traded, .. } => Some(at_price(traded.volume, traded.price)),
            _ => None,
        });
        compare(expected, found.unwrap_or_else(|| "no orders".to_owned()))
    }

    /// `filled ORDER E [@ P]`: continuous and auction fills, at their volume-weighted price.
    fn filled(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the order")?;
        let order = self.order(&name)?.id;
        let quantity = tokens.energy("the quantity")?;
        let price = if tokens.take("@") {
            Some(tokens.price("the price")?)
        } else {
            None
        };
        let mut filled = 0i64;
        let mut value = 0i128;
        let mut is_known = false;
        for fact in self.facts()? {
            let (part, at) = match fact {
                Fact::OrderClosed {
                    order: of,
                    filled,
                    price,
                    ..
                } if *of == order => (*filled, price.unwrap_or_default()),
                Fact::OrderMatched {
                    order: of,
                    filled,
                    price,
                    ..
                } if *of == order => (*filled, *price),
                _ => continue,
            };
            is_known = true;
            filled += part.0;
            value += i128::from(part.0) * i128::from(at.0);
        }
        if !is_known {
            return Err(StatementError::Unexpected {
                expected: at_price(quantity, price.or(Some(Price::ZERO))),
                found: "an order whose gate has not closed".to_owned(),
            });
        }
        let average = (filled > 0).then(|| value / i128::from(filled));
        let average = average
            .and_then(|price| i64::try_from(price).ok())
            .map(Price);
        let text = |quantity: WattHours, price: Option<Price>| match (quantity.0, price) {
            (0, _) | (_, None) => quantity.to_string(),
            (_, price) => at_price(quantity, price),
        };
        let found = price.and(average);
        compare(text(quantity, price), text(WattHours(filled), found))
    }

    /// `missed ORDER E`: the order was excluded because the offered `E` is below its minimum.
    fn missed(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the order")?;
        let order = self.order(&name)?.id;
        let expected = tokens.energy("the offered quantity")?;
        let found = self.facts()?.find_map(|fact| match fact {
            Fact::MinimumMissed {
                order: of, offered, ..
            } if *of == order => Some(offered.to_string()),
            _ => None,
        });
        let found = found.unwrap_or_else(|| "an order that was not excluded".to_owned());
        compare(expected.to_string(), found)
    }

    /// `pooled E @ P`, `pooled nothing`: the pool's result in the latest settlement.
    fn pooled(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let expected = trade(tokens)?;
        let found = self.interval_facts()?.filter_map(|fact| match fact {
            Fact::IntervalSettled {
                pool_price,
                pool_volume,
                ..
            }
            | Fact::IntervalAdjusted {
                pool_price,
                pool_volume,
                ..
            } => Some(at_price(*pool_volume, *pool_price)),
            _ => None,
        });
        let found = found.last();
        compare(
            expected,
            found.unwrap_or_else(|| "no settlement".to_owned()),
        )
    }

    /// A point's line in the latest settlement.
    fn line(&mut self, name: &str) -> Result<SettledLine, StatementError> {
        let (point, _) = self.point(name)?;
        let found = self.interval_facts()?.filter_map(|fact| match fact {
            Fact::PointSettled {
                point: at,
                line,
                substituted,
                ..
            }
            | Fact::PointAdjusted {
                point: at,
                line,
                substituted,
                ..
            } if *at == point => Some((**line, substituted.clone())),
            _ => None,
        });
        found.last().ok_or_else(|| StatementError::Unexpected {
            expected: format!("a settlement of {name}"),
            found: "none".to_owned(),
        })
    }

    /// `energy POINT FIELD E …`.
    fn energy(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let (line, _) = self.line(&name)?;
        while !tokens.is_empty() {
            let field = tokens.word("a field name")?;
            let found = figure(&line, &field)?;
            let expected = tokens.energy(&field)?;
            compare(format!("{field} {expected}"), format!("{field} {found}"))?;
        }
        Ok(())
    }

    fn credit(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let expected = tokens.money(verb)?;
        let (line, _) = self.line(&name)?;
        let found = if verb == "credit" {
            line.credit
        } else {
            line.grid_alone
        };
        compare(expected, found)
    }

    /// `substituted POINT KIND …` or `substituted POINT none`.
    fn substituted(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let (_, found) = self.line(&name)?;
        let mut expected = Vec::new();
        while !tokens.is_empty() && !tokens.take("none") {
            expected.push(tokens.kind()?);
        }
        compare(format!("{expected:?}"), format!("{found:?}"))
    }

    /// `posted ACCOUNT KIND M` sums all settlements of the interval, and `adjusted ACCOUNT KIND M`
    /// only the final one. An account is a point, or clearing, grid, balancing or network.
    fn posted(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("an account")?;
        let account = match name.as_str() {
            "clearing" => Account::Clearing,
            "grid" => Account::Grid,
            "balancing" => Account::Balancing,
            "network" => Account::Network,
            point => Account::Point(self.point(point)?.0),
        };
        let kind = tokens.posting()?;
        let expected = tokens.money("the amount")?;
        let all = self.interval_facts()?.flat_map(postings);
        let found = all.filter(|&(is_adjusted, to, of, _)| {
            (to, of) == (account, kind) && (is_adjusted || verb == "posted")
        });
        compare(expected, Money(found.map(|(.., amount)| amount.0).sum()))
    }

    /// `balance NAME M`: a tenant, or cash, clearing, grid, balancing or network.
    fn balance(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("an account")?;
        let id = match name.as_str() {
            "cash" => AccountId::Cash,
            "clearing" => AccountId::Clearing,
            "grid" => AccountId::Grid,
            "balancing" => AccountId::Balancing,
            "network" => AccountId::Network,
            tenant => AccountId::Participant(self.tenant(tenant)?.id),
        };
        let expected = tokens.money("the amount")?;
        let account = self.park()?.ledger().state().accounts.get(id);
        let found = if verb == "balance" {
            account.balance
        } else {
            account.reserved
        };
        compare(expected, found)
    }

    /// `certificate POINT issued E self-used E stored E sent E kept E`, or with `none`.
    fn certificate(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let (point, _) = self.point(&name)?;
        let interval = self.interval;
        let state = self.park()?.ledger().state();
        let bundle = state.certificates.get(interval, point).copied();
        if tokens.take("none") {
            let found = bundle.map_or("none".to_owned(), |bundle| bundle.issued.to_string());
            return compare("none".to_owned(), found);
        }
        let bundle = bundle.unwrap_or_default();
        while !tokens.is_empty() {
            let field = tokens.word("a part")?;
            let found = match field.as_str() {
                "issued" => bundle.issued,
                "self-used" => bundle.self_used,
                "stored" => bundle.stored,
                "sent" => bundle.sent,
                "kept" => bundle.held,
                _ => return Err(format!("unknown certificate field {field:?}").into()),
            };
            let expected = tokens.energy(&field)?;
            compare(format!("{field} {expected}"), format!("{field} {found}"))?;
        }
        Ok(())
    }

    /// `delivered POINT POINT E`: certificates from sender to receiver in the latest settlement.
    fn delivered(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let sender = tokens.word("the sender")?;
        let receiver = tokens.word("the receiver")?;
        let pair: (PointId, PointId) = (self.point(&sender)?.0, self.point(&receiver)?.0);
        let expected = tokens.energy("the quantity")?;
        let found = self.interval_facts()?.filter_map(|fact| match fact {
            Fact::CertificateDelivered {
                from, to, quantity, ..
            }
            | Fact::DeliveryAdjusted {
                from,
                to,
                after: quantity,
                ..
            } if (*from, *to) == pair => Some(*quantity),
            _ => None,
        });
        let found = found.last().unwrap_or_default();
        compare(expected, found)
    }

    fn standing(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let expected = tokens.word("only, provisional, final or held")?;
        let interval = self.interval;
        let standing = self.park()?.ledger().state().standing(interval);
        compare(expected, format!("{standing:?}").to_lowercase())
    }

    /// `frozen POINT KIND yes|no`.
    fn frozen(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let key = self.next_meter(tokens)?.key.public();
        let expected = tokens.word("yes or no")?;
        let is_frozen = self.park()?.ledger().state().readings.is_frozen(&key);
        compare(expected, if is_frozen { "yes" } else { "no" }.to_owned())
    }
}

/// A figure of a point's line by its name in rules.md, section 8.
fn figure(line: &PointSettlement, field: &str) -> Result<WattHours, Unreadable> {
    Ok(match field {
        "load" => line.load,
        "net" => line.net,
        "surplus" => line.surplus,
        "need" => line.need,
        "self-used" => line.green.self_used,
        "stored" => line.green.stored,
        "green" => line.green.surplus,
        "contracted" => line.contracted,
        "deviation" => line.deviation,
        "received" => line.received,
        "pool-green" => line.pool.green,
        "pool-other" => line.pool.other,
        "pool-long" => line.pool.long,
        "pool-need" => line.pool.need,
        "pool-short" => line.pool.short,
        "rest-green" => line.unmatched.green,
        "rest-other" => line.unmatched.other,
        "rest-long" => line.unmatched.long,
        "rest-need" => line.unmatched.need,
        "rest-short" => line.unmatched.short,
        "sent" => line.sent,
        "kept" => line.kept,
        "cancelled" => line.cancelled,
        _ => {
            return Err(format!(
                "unknown field {field:?}; see docs/internals/scenarios.md"
            ));
        }
    })
}

/// Reads `nothing` or `VOLUME @ PRICE`.
fn trade(tokens: &mut Tokens) -> Result<String, Unreadable> {
    if tokens.take("nothing") {
        return Ok("nothing".to_owned());
    }
    let volume = tokens.energy("the volume")?;
    let price = tokens.after("@")?.price("the price")?;
    Ok(at_price(volume, Some(price)))
}
