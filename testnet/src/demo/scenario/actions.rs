//! Statements that submit actions. The last column is `accepted` (the default), or `rejected` with
//! the rejection's name.

use wattle_formats::event::{
    Action, OrderChange, OrderItem, OrderWithMinimum, Reading, delegation_message,
};
use wattle_formats::registration::{
    AffiliateGroupId, BoundaryMeter, DelegationLimits, MarketMode, Meter, MeterId, Metering,
    Participant, ParticipantId, Point, Ratio, Role, RuleSet,
};
use wattle_market::order::Side;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Money, Price, WattHours};

use super::StatementError;
use super::names::{Interpreter, ScenarioMeter, ScenarioOrder, ScenarioTenant, TARIFF};
use super::tokens::{Tokens, Verdict};

impl Interpreter {
    /// Runs an action statement. Returns `false` if `verb` is not one.
    pub(super) fn run_action(
        &mut self,
        verb: &str,
        words: &mut Tokens,
    ) -> Result<bool, StatementError> {
        match verb {
            "tenant" => self.registers_tenant(words)?,
            "point" => self.registers_point(words)?,
            "meter" => self.registers_meter(words)?,
            "boundary" => self.registers_boundary(words)?,
            "deposit" | "withdraw" => self.moves_funds(verb, words)?,
            "pool" => self.set_pool_instruction(words)?,
            "order" | "immediate" => self.orders(verb, words)?,
            "change" => self.changes(words)?,
            "cancel" => self.cancels(words)?,
            "cancel-all" => self.cancels_all(words)?,
            "read" | "correct" => self.reads(verb, words)?,
            "reset" | "replace" | "ratio" => self.record_meter_break(verb, words)?,
            "unfreeze" => self.unfreezes(words)?,
            "end" | "assign" => self.end_or_assign(verb, words)?,
            "affiliates" => self.affiliates(words)?,
            "halt" | "resume" => self.halts(verb, words)?,
            "bounds" | "prices" => self.prices(verb, words)?,
            "mode" | "rules" => self.rules(verb, words)?,
            "calendar" => self.calendar(words)?,
            "tariff" => self.tariff(words)?,
            "spot" => self.set_spot_terms(words)?,
            "market" => self.market(words)?,
            "steady" => self.steady(words)?,
            "delegate" | "revoke" => self.delegates(verb, words)?,
            _ => return self.run_month_action(verb, words),
        }
        Ok(true)
    }

    fn registers_tenant(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the tenant's name")?;
        let mut deposit = Money(1_000 * Money::YUAN.0);
        let mut credit = None;
        loop {
            if words.take("deposit") {
                deposit = words.money("the deposit")?;
            } else if words.take("credit") {
                credit = Some(words.money("the credit limit")?);
            } else {
                break;
            }
        }
        let verdict = words.verdict()?;
        let number = u32::try_from(self.tenants.len() + 1).unwrap_or(u32::MAX);
        let id = ParticipantId(number);
        let key = self.keyring.named(&format!("tenant {name}"));
        let registrar = self.registrar();
        let treasurer = self.treasurer();
        let participant = Participant {
            id,
            name: name.clone(),
        };
        self.act(
            &registrar,
            Action::RegisterParticipant(participant),
            verdict,
        )?;
        if verdict != Verdict::Accepted {
            return Ok(());
        }
        let add = Action::AddKey {
            key: key.public(),
            role: Role::Tenant(id),
        };
        self.act(&registrar, add, verdict)?;
        if deposit > Money::ZERO {
            let deposit = Action::Deposit {
                participant: id,
                amount: deposit,
                reference: "opening".to_owned(),
            };
            self.act(&treasurer, deposit, verdict)?;
        }
        if let Some(limit) = credit {
            let action = Action::SetCreditLimit {
                participant: id,
                limit,
            };
            self.act(&treasurer, action, verdict)?;
        }
        self.tenants.insert(name, ScenarioTenant { id, key });
        Ok(())
    }

    fn registers_point(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the point's name")?;
        let owner = words.word("the tenant")?;
        let number = u32::try_from(self.points.len() + 1).unwrap_or(u32::MAX);
        let mut point = Point {
            id: PointId(number),
            participant: self.tenant(&owner)?.id,
            building: BuildingId(1),
            tariff: TARIFF,
            generation_w: 100_000,
            connection_w: 100_000,
            metering: Metering::LoadMeter,
            from: self.interval,
        };
        loop {
            if words.take("building") {
                point.building = BuildingId(words.number("a building")?);
            } else if words.take("generation") {
                point.generation_w = words.power("the generation")?;
            } else if words.take("connection") {
                point.connection_w = words.power("the connection")?;
            } else if words.take("connection-meter") {
                point.metering = Metering::ConnectionMeter;
            } else if words.take("from") {
                point.from = words.interval(self.interval)?;
            } else {
                break;
            }
        }
        let verdict = words.verdict()?;
        let registrar = self.registrar();
        let id = point.id;
        self.act(&registrar, Action::RegisterPoint(point), verdict)?;
        if verdict == Verdict::Accepted {
            self.points.insert(name, (id, owner));
        }
        Ok(())
    }

    fn registers_meter(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the point")?;
        let kind = words.kind()?;
        let (point, _) = self.point(&name)?;
        let id = MeterId(self.meters_made + 1);
        let key = self.keyring.named(&format!("meter {id}"));
        let mut meter = Meter {
            id,
            point,
            kind,
            key: key.public(),
            from: self.interval,
            register: WattHours::ZERO,
            rated_w: 100_000,
        };
        loop {
            if words.take("register") {
                meter.register = words.energy("the register")?;
            } else if words.take("rated") {
                meter.rated_w = words.power("the rating")?;
            } else if words.take("from") {
                meter.from = words.interval(self.interval)?;
            } else {
                break;
            }
        }
        let verdict = words.verdict()?;
        let registrar = self.registrar();
        self.act(&registrar, Action::RegisterMeter(meter), verdict)?;
        if verdict == Verdict::Accepted {
            self.meters_made += 1;
            self.meters.insert((name, kind), ScenarioMeter { id, key });
        }
        Ok(())
    }

    /// `boundary import|export [from T]`: registers a main meter, which gets no readings.
    fn registers_boundary(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let kind = words.kind()?;
        let id = MeterId(self.meters_made + 1);
        let meter = BoundaryMeter {
            id,
            kind,
            key: self.keyring.named(&format!("meter {id}")).public(),
            from: if words.take("from") {
                words.interval(self.interval)?
            } else {
                self.interval
            },
            register: WattHours::ZERO,
            rated_w: 1_000_000,
        };
        let verdict = words.verdict()?;
        let registrar = self.registrar();
        self.act(&registrar, Action::RegisterBoundaryMeter(meter), verdict)?;
        self.meters_made += u32::from(verdict == Verdict::Accepted);
        Ok(())
    }

    fn moves_funds(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the tenant")?;
        let participant = self.tenant(&name)?.id;
        let amount = words.money("the amount")?;
        let reference = "scenario".to_owned();
        let action = if verb == "deposit" {
            Action::Deposit {
                participant,
                amount,
                reference,
            }
        } else {
            Action::Withdraw {
                participant,
                amount,
                reference,
            }
        };
        let verdict = words.verdict()?;
        let treasurer = self.treasurer();
        self.act(&treasurer, action, verdict).map(drop)
    }

    /// `pool POINT in|out [ask P] [bid P]`.
    fn set_pool_instruction(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the point")?;
        let (point, owner) = self.point(&name)?;
        let enrolled = words.choice("pool setting", &[("in", true), ("out", false)])?;
        let mut ask_limit = Price::ZERO;
        let mut bid_limit = None;
        loop {
            if words.take("ask") {
                ask_limit = words.price("the ask limit")?;
            } else if words.take("bid") {
                bid_limit = Some(words.price("the bid limit")?);
            } else {
                break;
            }
        }
        let verdict = words.verdict()?;
        let action = Action::SetStandingInstruction {
            point,
            enrolled,
            ask_limit,
            bid_limit,
        };
        self.act(&owner.key, action, verdict).map(drop)
    }

    /// `order NAME POINT buy|sell E @ P [at T] [minimum E] [by KEY]`.
    fn orders(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the order's name")?;
        let point = words.word("the point")?;
        let (point, owner) = self.point(&point)?;
        let side = words.choice("side", &[("buy", Side::Buy), ("sell", Side::Sell)])?;
        let quantity = words.energy("the quantity")?;
        let limit = words.after("@")?.price("the limit")?;
        let interval = self.at(words)?;
        let mut minimum = None;
        let mut key = owner.key;
        loop {
            if words.take("minimum") {
                minimum = Some(words.energy("the minimum")?);
            } else if words.take("by") {
                let by = words.word("a delegated key")?;
                let known = self.delegates.get(&by);
                key = known
                    .cloned()
                    .ok_or_else(|| format!("unknown delegate key {by:?}"))?;
            } else {
                break;
            }
        }
        let verdict = words.verdict()?;
        let item = OrderItem {
            point,
            interval,
            side,
            quantity,
            limit,
        };
        let with = |minimum| OrderWithMinimum {
            order: item,
            minimum,
        };
        let action = match (verb, minimum) {
            ("order", None) => Action::PlaceOrders(vec![item]),
            ("order", Some(minimum)) => Action::PlaceOrdersWith(vec![with(minimum)]),
            (_, minimum) => Action::PlaceImmediate(vec![with(minimum.unwrap_or_default())]),
        };
        let id = self.act(&key, action, verdict)?;
        self.orders.insert(name, ScenarioOrder { id, key });
        Ok(())
    }

    fn changes(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the order")?;
        let order = self.order(&name)?;
        let quantity = words.energy("the quantity")?;
        let limit = words.after("@")?.price("the limit")?;
        let verdict = words.verdict()?;
        let change = OrderChange {
            order: order.id,
            quantity,
            limit,
        };
        self.act(&order.key, Action::ChangeOrders(vec![change]), verdict)
            .map(drop)
    }

    fn cancels(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the order")?;
        let order = self.order(&name)?;
        let verdict = words.verdict()?;
        self.act(&order.key, Action::CancelOrders(vec![order.id]), verdict)
            .map(drop)
    }

    fn cancels_all(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the tenant")?;
        let tenant = self.tenant(&name)?;
        let interval = if words.take("at") {
            Some(words.interval(self.interval)?)
        } else {
            None
        };
        let verdict = words.verdict()?;
        let action = Action::CancelAll {
            point: None,
            interval,
        };
        self.act(&tenant.key, action, verdict).map(drop)
    }

    /// `read POINT KIND E [at T]`: the register at the interval's end.
    fn reads(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let meter = self.next_meter(words)?;
        let register = words.energy("the register")?;
        let interval = self.at(words)?;
        let verdict = words.verdict()?;
        let (key, action) = if verb == "read" {
            let reading = Reading { interval, register };
            (meter.key, Action::SubmitReadings(vec![reading]))
        } else {
            let action = Action::CorrectReading {
                meter: meter.id,
                interval,
                register,
                reason: "a scenario".to_owned(),
            };
            (self.registrar(), action)
        };
        self.act(&key, action, verdict).map(drop)
    }

    /// `reset POINT KIND last E start E [at T]`, `replace … [ratio A/B] [at T]`,
    /// `ratio POINT KIND A/B register E [at T]`.
    fn record_meter_break(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the point")?;
        let kind = words.kind()?;
        let meter = self.meter(&name, kind)?.id;
        let mut ratio = Ratio::ONE;
        let (last, start);
        if verb == "ratio" {
            ratio = words.ratio()?;
            last = words.after("register")?.energy("the register")?;
            start = last;
        } else {
            last = words.after("last")?.energy("the last register")?;
            start = words.after("start")?.energy("the first register")?;
            if verb == "replace" && words.take("ratio") {
                ratio = words.ratio()?;
            }
        }
        let interval = self.at(words)?;
        let verdict = words.verdict()?;
        let key = self
            .keyring
            .named(&format!("meter {meter} from {interval} on"));
        let action = match verb {
            "reset" => Action::ResetRegister {
                meter,
                interval,
                last,
                start,
            },
            "replace" => Action::ReplaceMeter {
                meter,
                interval,
                last,
                start,
                ratio,
                key: key.public(),
            },
            _ => Action::SetRatio {
                meter,
                from: interval,
                register: last,
                ratio,
            },
        };
        let registrar = self.registrar();
        self.act(&registrar, action, verdict)?;
        if verb == "replace" && verdict == Verdict::Accepted {
            self.meters
                .insert((name, kind), ScenarioMeter { id: meter, key });
        }
        Ok(())
    }

    fn unfreezes(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let key = self.next_meter(words)?.key.public();
        self.as_registrar(Action::LiftFreeze { key }, words)
    }

    /// `end POINT T`, `assign POINT KIND POINT T`.
    fn end_or_assign(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the point")?;
        let registrar = self.registrar();
        if verb == "end" {
            let (point, _) = self.point(&name)?;
            let from = words.interval(self.interval)?;
            return self.as_registrar(Action::EndPoint { point, from }, words);
        }
        let kind = words.kind()?;
        let meter = self.meter(&name, kind)?;
        let to = words.word("the new point")?;
        let (point, _) = self.point(&to)?;
        let from = words.interval(self.interval)?;
        let verdict = words.verdict()?;
        let action = Action::AssignMeter {
            meter: meter.id,
            point,
            from,
        };
        self.act(&registrar, action, verdict)?;
        if verdict == Verdict::Accepted {
            // The meter stays addressable by its old point as well.
            self.meters.insert((to, kind), meter);
        }
        Ok(())
    }

    /// `affiliates GROUP TENANT…`.
    fn affiliates(&mut self, words: &mut Tokens) -> Result<(), StatementError> {
        let group = AffiliateGroupId(words.number("the group")?);
        let mut members = Vec::new();
        while let Ok(name) = words.clone().word("a tenant") {
            if ["accepted", "rejected"].contains(&name.as_str()) {
                break;
            }
            words.expect_word(&name)?;
            members.push(self.tenant(&name)?.id);
        }
        self.as_registrar(Action::SetAffiliates { group, members }, words)
    }

    fn halts(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let from = words.interval(self.interval)?;
        let action = if verb == "resume" {
            Action::ResumeMarket { from }
        } else if words.take("until") {
            let until = Some(words.interval(self.interval)?);
            Action::HaltMarket { from, until }
        } else {
            Action::HaltMarket { from, until: None }
        };
        self.as_registrar(action, words)
    }

    /// `bounds T floor P cap P`, `prices T feed-in P export P wheeling P`.
    fn prices(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let from = words.interval(self.interval)?;
        let mut price = |name: &str| words.after(name)?.price(name);
        let action = if verb == "bounds" {
            Action::SetPriceBounds {
                from,
                floor: price("floor")?,
                cap: price("cap")?,
            }
        } else {
            let terms = ParkTerms {
                feed_in: price("feed-in")?,
                export: price("export")?,
                wheeling: price("wheeling")?,
            };
            Action::SetTerms { from, terms }
        };
        self.as_registrar(action, words)
    }

    /// `mode auction|continuous T`, `rules final-runs|price-index|fairness|month-close|billing T`.
    fn rules(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("which")?;
        let from = words.interval(self.interval)?;
        let mode = |mode| Action::SetMarketMode { from, mode };
        let activate = |rules| Action::ActivateRules { rules, from };
        let action = match (verb, name.as_str()) {
            ("mode", "auction") => mode(MarketMode::CallAuction),
            ("mode", "continuous") => mode(MarketMode::Continuous),
            ("rules", "final-runs") => activate(RuleSet::FinalRuns),
            ("rules", "price-index") => activate(RuleSet::PriceIndex),
            ("rules", "fairness") => activate(RuleSet::Fairness),
            ("rules", "month-close") => activate(RuleSet::MonthClose),
            ("rules", "billing") => activate(RuleSet::Billing),
            ("rules", "leases") => activate(RuleSet::Leases),
            (_, other) => return Err(format!("unknown {verb} {other:?}").into()),
        };
        self.as_registrar(action, words)
    }

    /// `delegate KEY TENANT POINT… order E day E money M from T until T`, `revoke KEY TENANT`.
    fn delegates(&mut self, verb: &str, words: &mut Tokens) -> Result<(), StatementError> {
        let name = words.word("the delegated key")?;
        let tenant = words.word("the tenant")?;
        let tenant = self.tenant(&tenant)?;
        let key = self.keyring.named(&format!("delegate {name}"));
        if verb == "revoke" {
            let verdict = words.verdict()?;
            let key = key.public();
            let action = Action::RevokeDelegate { key };
            return self.act(&tenant.key, action, verdict).map(drop);
        }
        let mut points = Vec::new();
        while !words.take("order") {
            let point = words.word("a point, or order")?;
            points.push(self.point(&point)?.0);
        }
        let limits = DelegationLimits {
            points,
            order_energy: words.energy("the energy limit per order")?,
            day_energy: words.after("day")?.energy("the daily energy limit")?,
            day_money: words.after("money")?.money("the daily spending limit")?,
            from: words.after("from")?.interval(self.interval)?,
            until: words.after("until")?.interval(self.interval)?,
        };
        let verdict = words.verdict()?;
        let park = self.park()?.ledger().genesis().park();
        let message = delegation_message(&park, &tenant.key.public(), &key.public());
        let action = Action::Delegate {
            key: key.public(),
            limits,
            proof: key.sign(&message),
        };
        self.act(&tenant.key, action, verdict)?;
        self.delegates.insert(name, key);
        Ok(())
    }
}
