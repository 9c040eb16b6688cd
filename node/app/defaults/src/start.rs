//! The settings that a genesis cannot hold, which the registrar signs once the nodes are running.

use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::{Participant, RuleSet};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::tariff::Tariff;
use wattle_market::units::Price;

use crate::park::{MONTH_TERMS, OPERATOR, OPERATOR_NAME, RULES, TARIFF};
use crate::province::Province;
use crate::published;

/// What a park has already been set up with.
#[derive(Debug, Clone, Default)]
pub struct Setup {
    /// The park's time zone.
    pub utc_offset_minutes: i16,
    /// Activated rule sets.
    pub rules: Vec<RuleSet>,
    /// Tariff 1, if it does not yet distinguish weekends and holidays.
    pub plain_tariff: Option<Tariff>,
    /// Years that have a holiday calendar.
    pub calendar_years: Vec<u16>,
    /// The highest price of any tariff.
    pub retail_max: Option<Price>,
    /// Floor and cap of order prices, if set.
    pub bounds: Option<(Price, Price)>,
    /// Registered participants.
    pub participants: Vec<Participant>,
    /// The first interval that has month-close terms.
    pub month_terms_from: Option<DeliveryInterval>,
}

/// What the registrar can choose.
#[derive(Debug, Clone, Copy)]
pub struct Choices {
    /// The cap on order prices. The default is the highest retail price.
    pub cap: Option<Price>,
    /// Terms for a park that has none yet. `None` leaves month close and billing off.
    pub month_terms: Option<MonthCloseTerms>,
}

impl Default for Choices {
    fn default() -> Self {
        Self {
            cap: None,
            month_terms: Some(MONTH_TERMS),
        }
    }
}

/// The registrar's actions that complete a new park from interval `from`, in signing order.
pub fn actions(genesis: &Genesis, from: DeliveryInterval) -> Vec<Action> {
    Setup::of(genesis).missing(&Choices::default(), from)
}

impl Setup {
    /// A park that has only its genesis.
    pub fn of(genesis: &Genesis) -> Setup {
        let body = genesis.body();
        let tariffs = || body.tariffs.iter();
        Setup {
            utc_offset_minutes: body.utc_offset_minutes,
            rules: genesis.rules().to_vec(),
            plain_tariff: tariffs()
                .find_map(|(id, tariff)| (*id == TARIFF).then(|| tariff.clone())),
            retail_max: tariffs().filter_map(|(_, tariff)| tariff.price_max()).max(),
            participants: Vec::from_iter(genesis.billing().map(|it| it.landlord.clone())),
            month_terms_from: genesis.billing().map(|_| body.first_interval),
            ..Setup::default()
        }
    }

    /// The actions that are still needed, in signing order. After an interruption, planning again
    /// gives exactly the remainder.
    pub fn missing(&self, choices: &Choices, from: DeliveryInterval) -> Vec<Action> {
        let mut actions = Vec::new();
        for &rules in RULES.iter().filter(|set| !self.rules.contains(set)) {
            match (rules, choices.month_terms) {
                (RuleSet::MonthClose | RuleSet::Billing | RuleSet::Leases, None) => {}
                (RuleSet::Billing | RuleSet::Leases, Some(_)) => {
                    actions.push(Action::ActivateRules {
                        rules,
                        from: self.billing_start(from),
                    })
                }
                (RuleSet::MonthClose, Some(terms)) => actions.extend(self.month_close(terms, from)),
                _ => actions.push(Action::ActivateRules { rules, from }),
            }
        }
        actions.extend(self.price_bounds(choices.cap, from));
        actions.extend(self.calendar_tariff(from));
        actions
    }

    /// Billing starts together with month close, or at the next month boundary if tenants are
    /// already being invoiced.
    fn billing_start(&self, from: DeliveryInterval) -> DeliveryInterval {
        let from = self.month_terms_from.map_or(from, |first| first.max(from));
        let has_tenants = self.participants.iter().any(|one| one.id != OPERATOR);
        if has_tenants && self.rules.contains(&RuleSet::MonthClose) {
            from.minus(1).last_of_month(self.utc_offset_minutes).next()
        } else {
            from
        }
    }

    fn month_close(&self, terms: MonthCloseTerms, from: DeliveryInterval) -> Vec<Action> {
        let mut actions = Vec::new();
        if self.month_terms_from.is_none() {
            if terms.residue_owner == OPERATOR {
                actions.extend(self.operator_account());
            }
            actions.push(Action::SetMonthClose { from, terms });
        }
        actions.push(Action::ActivateRules {
            rules: RuleSet::MonthClose,
            from: self.month_terms_from.map_or(from, |first| first.max(from)),
        });
        actions
    }

    fn operator_account(&self) -> Option<Action> {
        let mut name = OPERATOR_NAME.to_owned();
        while self.participants.iter().any(|one| one.name == name) {
            name += "-account";
        }
        let is_missing = self.participants.iter().all(|one| one.id != OPERATOR);
        is_missing.then_some(Action::RegisterParticipant(Participant {
            id: OPERATOR,
            name,
        }))
    }

    fn price_bounds(&self, cap: Option<Price>, from: DeliveryInterval) -> Option<Action> {
        let (floor, cap) = match self.bounds {
            Some((floor, current)) => (floor, cap.filter(|cap| *cap != current)?),
            None => (Price::ZERO, cap.or(self.retail_max)?),
        };
        Some(Action::SetPriceBounds { from, floor, cap })
    }

    /// Replaces a published table's workday prices with the full table, and adds a province's deep
    /// valley. Any other tariff is the operator's own and is left unchanged.
    fn calendar_tariff(&self, from: DeliveryInterval) -> Vec<Action> {
        let plain = self.plain_tariff.as_ref();
        let table = plain.and_then(published::by_workdays);
        let assumed = || Province::of_founding_tariff(plain?)?.assumed_tariff();
        let Some(prices) = table.map(|it| it.prices.clone()).or_else(assumed) else {
            return Vec::new();
        };

        let year = LocalQuarter::of(from, self.utc_offset_minutes).year;
        let holidays = table.and_then(|it| it.holidays);
        let calendars = [year, year + 1]
            .into_iter()
            .filter_map(|year| u16::try_from(year).ok())
            .filter(|year| !self.calendar_years.contains(year))
            .filter_map(|year| published::calendar(year, holidays, None).ok());
        let tariff = Action::SetCalendarTariff {
            tariff: TARIFF,
            from,
            prices,
        };
        calendars
            .map(|(it, _)| Action::SetCalendar(it))
            .chain([tariff])
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::park;

    /// 2026-07-01 00:00 in Shanghai.
    const FROM: DeliveryInterval = DeliveryInterval(1_980_928);

    fn new_park(tariff: Tariff) -> Setup {
        Setup {
            utc_offset_minutes: 480,
            rules: park::founding_rules(),
            retail_max: tariff.price_max(),
            plain_tariff: Some(tariff),
            ..Setup::default()
        }
    }

    #[test]
    fn interrupted_park_setup_resumes_with_the_remaining_actions() {
        let mut setup = new_park(park::tariff().workdays());
        let all = setup.missing(&Choices::default(), FROM);
        for (done, action) in all.iter().enumerate() {
            match action {
                Action::RegisterParticipant(one) => setup.participants.push(one.clone()),
                Action::SetMonthClose { from, .. } => setup.month_terms_from = Some(*from),
                Action::ActivateRules { rules, .. } => setup.rules.push(*rules),
                Action::SetPriceBounds { floor, cap, .. } => setup.bounds = Some((*floor, *cap)),
                Action::SetCalendar(calendar) => setup.calendar_years.push(calendar.year),
                Action::SetCalendarTariff { .. } => setup.plain_tariff = None,
                other => panic!("unexpected {other:?}"),
            }
            assert_eq!(setup.missing(&Choices::default(), FROM), all[done + 1..]);
        }
        assert!(RULES.iter().all(|set| setup.rules.contains(set)));
        assert_eq!(setup.calendar_years, [2026, 2027]);
        assert_eq!(setup.plain_tariff, None);
    }

    #[test]
    fn park_setup_preserves_a_custom_tariff_and_scheduled_terms() {
        let later = FROM.plus(31 * 96);
        let setup = Setup {
            month_terms_from: Some(later),
            bounds: Some((Price::ZERO, Price(900_000))),
            ..new_park(Tariff::uniform(Price(700_000)))
        };
        let activations = [RuleSet::MonthClose, RuleSet::Billing, RuleSet::Leases]
            .map(|rules| Action::ActivateRules { rules, from: later });
        assert_eq!(setup.missing(&Choices::default(), FROM), activations);
    }

    #[test]
    fn billing_rules_start_at_a_month_boundary_if_tenants_are_already_invoiced() {
        let mut setup = new_park(Tariff::uniform(Price(700_000)));
        setup.rules.push(RuleSet::MonthClose);
        setup.participants.push(Participant {
            id: wattle_formats::registration::ParticipantId(1),
            name: "mill".to_owned(),
        });
        assert_eq!(setup.billing_start(FROM), FROM);
        assert_eq!(setup.billing_start(FROM.next()), FROM.plus(31 * 96));
    }

    #[test]
    fn a_zhejiang_park_gets_zhejiang_holidays() {
        let table = published::tariff("zhejiang-2026-10/10kV", None).unwrap();
        let actions = new_park(table.workdays()).missing(&Choices::default(), FROM);
        let holidays = actions.iter().filter_map(|action| match action {
            Action::SetCalendar(calendar) => Some(calendar.holidays.len()),
            _ => None,
        });
        // Nine days of Spring Festival and three each in May and October.
        assert_eq!(holidays.collect::<Vec<_>>(), [15, 15]);
    }
}
