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
use super::names::{Interpreter, Keyed, TARIFF};
use super::tokens::{Tokens, Verdict};

impl Interpreter {
    /// Runs an action statement. Returns `false` if `verb` is not one.
    pub(super) fn run_action(
        &mut self,
        verb: &str,
        tokens: &mut Tokens,
    ) -> Result<bool, StatementError> {
        match verb {
            "tenant" => self.registers_tenant(tokens)?,
            "point" => self.registers_point(tokens)?,
            "meter" => self.registers_meter(tokens)?,
            "boundary" => self.registers_boundary(tokens)?,
            "deposit" | "withdraw" => self.moves_funds(verb, tokens)?,
            "pool" => self.set_pool_instruction(tokens)?,
            "order" | "immediate" => self.orders(verb, tokens)?,
            "change" => self.changes(tokens)?,
            "cancel" => self.cancels(tokens)?,
            "cancel-all" => self.cancels_all(tokens)?,
            "read" | "correct" => self.reads(verb, tokens)?,
            "reset" | "replace" | "ratio" => self.record_meter_break(verb, tokens)?,
            "unfreeze" => self.unfreezes(tokens)?,
            "end" | "assign" => self.end_or_assign(verb, tokens)?,
            "affiliates" => self.affiliates(tokens)?,
            "halt" | "resume" => self.halts(verb, tokens)?,
            "bounds" | "prices" => self.prices(verb, tokens)?,
            "mode" | "rules" => self.rules(verb, tokens)?,
            "calendar" => self.calendar(tokens)?,
            "tariff" => self.tariff(tokens)?,
            "spot" => self.set_spot_terms(tokens)?,
            "market" => self.market(tokens)?,
            "steady" => self.steady(tokens)?,
            "delegate" | "revoke" => self.delegates(verb, tokens)?,
            _ => return self.run_month_action(verb, tokens),
        }
        Ok(true)
    }

    fn registers_tenant(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the tenant's name")?;
        let mut deposit = Money(1_000 * Money::YUAN.0);
        let mut credit = None;
        loop {
            if tokens.take("deposit") {
                deposit = tokens.money("the deposit")?;
            } else if tokens.take("credit") {
                credit = Some(tokens.money("the credit limit")?);
            } else {
                break;
            }
        }
        let verdict = tokens.verdict()?;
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
        self.tenants.insert(name, Keyed { id, key });
        Ok(())
    }

    fn registers_point(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point's name")?;
        let owner = tokens.word("the tenant")?;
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
            if tokens.take("building") {
                point.building = BuildingId(tokens.number("a building")?);
            } else if tokens.take("generation") {
                point.generation_w = tokens.power("the generation")?;
            } else if tokens.take("connection") {
                point.connection_w = tokens.power("the connection")?;
            } else if tokens.take("connection-meter") {
                point.metering = Metering::ConnectionMeter;
            } else if tokens.take("from") {
                point.from = tokens.interval(self.interval)?;
            } else {
                break;
            }
        }
        let verdict = tokens.verdict()?;
        let registrar = self.registrar();
        let id = point.id;
        self.act(&registrar, Action::RegisterPoint(point), verdict)?;
        if verdict == Verdict::Accepted {
            self.points.insert(name, (id, owner));
        }
        Ok(())
    }

    fn registers_meter(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let kind = tokens.kind()?;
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
            if tokens.take("register") {
                meter.register = tokens.energy("the register")?;
            } else if tokens.take("rated") {
                meter.rated_w = tokens.power("the rating")?;
            } else if tokens.take("from") {
                meter.from = tokens.interval(self.interval)?;
            } else {
                break;
            }
        }
        let verdict = tokens.verdict()?;
        let registrar = self.registrar();
        self.act(&registrar, Action::RegisterMeter(meter), verdict)?;
        if verdict == Verdict::Accepted {
            self.meters_made += 1;
            self.meters.insert((name, kind), Keyed { id, key });
        }
        Ok(())
    }

    /// `boundary import|export [from T]`: registers a main meter, which gets no readings.
    fn registers_boundary(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let kind = tokens.kind()?;
        let id = MeterId(self.meters_made + 1);
        let meter = BoundaryMeter {
            id,
            kind,
            key: self.keyring.named(&format!("meter {id}")).public(),
            from: if tokens.take("from") {
                tokens.interval(self.interval)?
            } else {
                self.interval
            },
            register: WattHours::ZERO,
            rated_w: 1_000_000,
        };
        let verdict = tokens.verdict()?;
        let registrar = self.registrar();
        self.act(&registrar, Action::RegisterBoundaryMeter(meter), verdict)?;
        self.meters_made += u32::from(verdict == Verdict::Accepted);
        Ok(())
    }

    fn moves_funds(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the tenant")?;
        let participant = self.tenant(&name)?.id;
        let amount = tokens.money("the amount")?;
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
        let verdict = tokens.verdict()?;
        let treasurer = self.treasurer();
        self.act(&treasurer, action, verdict).map(drop)
    }

    /// `pool POINT in|out [ask P] [bid P]`.
    fn set_pool_instruction(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let (point, owner) = self.point(&name)?;
        let enrolled = tokens.choice("pool setting", &[("in", true), ("out", false)])?;
        let mut ask_limit = Price::ZERO;
        let mut bid_limit = None;
        loop {
            if tokens.take("ask") {
                ask_limit = tokens.price("the ask limit")?;
            } else if tokens.take("bid") {
                bid_limit = Some(tokens.price("the bid limit")?);
            } else {
                break;
            }
        }
        let verdict = tokens.verdict()?;
        let action = Action::SetStandingInstruction {
            point,
            enrolled,
            ask_limit,
            bid_limit,
        };
        self.act(&owner.key, action, verdict).map(drop)
    }

    /// `order NAME POINT buy|sell E @ P [at T] [minimum E] [by KEY]`.
    fn orders(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the order's name")?;
        let point = tokens.word("the point")?;
        let (point, owner) = self.point(&point)?;
        let side = tokens.choice("side", &[("buy", Side::Buy), ("sell", Side::Sell)])?;
        let quantity = tokens.energy("the quantity")?;
        let limit = tokens.after("@")?.price("the limit")?;
        let interval = self.at(tokens)?;
        let mut minimum = None;
        let mut key = owner.key;
        loop {
            if tokens.take("minimum") {
                minimum = Some(tokens.energy("the minimum")?);
            } else if tokens.take("by") {
                let by = tokens.word("a delegated key")?;
                let known = self.delegates.get(&by);
                key = known
                    .cloned()
                    .ok_or_else(|| format!("unknown delegate key {by:?}"))?;
            } else {
                break;
            }
        }
        let verdict = tokens.verdict()?;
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
        self.orders.insert(name, Keyed { id, key });
        Ok(())
    }

    fn changes(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the order")?;
        let order = self.order(&name)?;
        let quantity = tokens.energy("the quantity")?;
        let limit = tokens.after("@")?.price("the limit")?;
        let verdict = tokens.verdict()?;
        let change = OrderChange {
            order: order.id,
            quantity,
            limit,
        };
        self.act(&order.key, Action::ChangeOrders(vec![change]), verdict)
            .map(drop)
    }

    fn cancels(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the order")?;
        let order = self.order(&name)?;
        let verdict = tokens.verdict()?;
        self.act(&order.key, Action::CancelOrders(vec![order.id]), verdict)
            .map(drop)
    }

    fn cancels_all(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the tenant")?;
        let tenant = self.tenant(&name)?;
        let interval = if tokens.take("at") {
            Some(tokens.interval(self.interval)?)
        } else {
            None
        };
        let verdict = tokens.verdict()?;
        let action = Action::CancelAll {
            point: None,
            interval,
        };
        self.act(&tenant.key, action, verdict).map(drop)
    }

    /// `read POINT KIND E [at T]`: the register at the interval's end.
    fn reads(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let meter = self.next_meter(tokens)?;
        let register = tokens.energy("the register")?;
        let interval = self.at(tokens)?;
        let verdict = tokens.verdict()?;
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
    fn record_meter_break(
        &mut self,
        verb: &str,
        tokens: &mut Tokens,
    ) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let kind = tokens.kind()?;
        let meter = self.meter(&name, kind)?.id;
        let mut ratio = Ratio::ONE;
        let (last, start);
        if verb == "ratio" {
            ratio = tokens.ratio()?;
            last = tokens.after("register")?.energy("the register")?;
            start = last;
        } else {
            last = tokens.after("last")?.energy("the last register")?;
            start = tokens.after("start")?.energy("the first register")?;
            if verb == "replace" && tokens.take("ratio") {
                ratio = tokens.ratio()?;
            }
        }
        let interval = self.at(tokens)?;
        let verdict = tokens.verdict()?;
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
            self.meters.insert((name, kind), Keyed { id: meter, key });
        }
        Ok(())
    }

    fn unfreezes(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let key = self.next_meter(tokens)?.key.public();
        self.as_registrar(Action::LiftFreeze { key }, tokens)
    }

    /// `end POINT T`, `assign POINT KIND POINT T`.
    fn end_or_assign(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the point")?;
        let registrar = self.registrar();
        if verb == "end" {
            let (point, _) = self.point(&name)?;
            let from = tokens.interval(self.interval)?;
            return self.as_registrar(Action::EndPoint { point, from }, tokens);
        }
        let kind = tokens.kind()?;
        let meter = self.meter(&name, kind)?;
        let to = tokens.word("the new point")?;
        let (point, _) = self.point(&to)?;
        let from = tokens.interval(self.interval)?;
        let verdict = tokens.verdict()?;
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
    fn affiliates(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        let group = AffiliateGroupId(tokens.number("the group")?);
        let mut members = Vec::new();
        while let Ok(name) = tokens.clone().word("a tenant") {
            if ["accepted", "rejected"].contains(&name.as_str()) {
                break;
            }
            tokens.expect_word(&name)?;
            members.push(self.tenant(&name)?.id);
        }
        self.as_registrar(Action::SetAffiliates { group, members }, tokens)
    }

    fn halts(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let from = tokens.interval(self.interval)?;
        let action = if verb == "resume" {
            Action::ResumeMarket { from }
        } else if tokens.take("until") {
            let until = Some(tokens.interval(self.interval)?);
            Action::HaltMarket { from, until }
        } else {
            Action::HaltMarket { from, until: None }
        };
        self.as_registrar(action, tokens)
    }

    /// `bounds T floor P cap P`, `prices T feed-in P export P wheeling P`.
    fn prices(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let from = tokens.interval(self.interval)?;
        let mut price = |name: &str| tokens.after(name)?.price(name);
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
        self.as_registrar(action, tokens)
    }

    /// `mode auction|continuous T`, `rules final-runs|price-index|fairness|month-close|billing T`.
    fn rules(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("which")?;
        let from = tokens.interval(self.interval)?;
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
        self.as_registrar(action, tokens)
    }

    /// `delegate KEY TENANT POINT… order E day E money M from T until T`, `revoke KEY TENANT`.
    fn delegates(&mut self, verb: &str, tokens: &mut Tokens) -> Result<(), StatementError> {
        let name = tokens.word("the delegated key")?;
        let tenant = tokens.word("the tenant")?;
        let tenant = self.tenant(&tenant)?;
        let key = self.keyring.named(&format!("delegate {name}"));
        if verb == "revoke" {
            let verdict = tokens.verdict()?;
            let key = key.public();
            let action = Action::RevokeDelegate { key };
            return self.act(&tenant.key, action, verdict).map(drop);
        }
        let mut points = Vec::new();
        while !tokens.take("order") {
            let point = tokens.word("a point, or order")?;
            points.push(self.point(&point)?.0);
        }
        let limits = DelegationLimits {
            points,
            order_energy: tokens.energy("the energy limit per order")?,
            day_energy: tokens.after("day")?.energy("the daily energy limit")?,
            day_money: tokens.after("money")?.money("the daily spending limit")?,
            from: tokens.after("from")?.interval(self.interval)?,
            until: tokens.after("until")?.interval(self.interval)?,
        };
        let verdict = tokens.verdict()?;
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
