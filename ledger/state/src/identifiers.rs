//! External identifiers. A meter's setups supply them until the registrar replaces its history.

use crate::{State, ensure};
use wattle_formats::identifier::{
    Binding, IdentifierKind, IdentifierPeriod, Identifiers, continue_with,
};
use wattle_formats::metering::{Amendment, MeterSetup};
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;

const KINDS: [IdentifierKind; 2] = [IdentifierKind::Meter, IdentifierKind::Plant];

impl State {
    /// The identifiers of all meters and plants, past ones included.
    pub fn identifiers(&self) -> Vec<Binding> {
        let meters = self.registry.meters().iter().map(|(id, _)| *id);
        let meters = meters.chain(self.registry.boundary().iter().map(|meter| meter.id));
        let mut all = Vec::new();
        for (meter, kind) in meters.flat_map(|meter| KINDS.map(|kind| (meter, kind))) {
            for IdentifierPeriod {
                identifier,
                from,
                until,
            } in self.identifier_history(meter, kind)
            {
                all.push(Binding {
                    meter,
                    kind,
                    identifier,
                    from,
                    until,
                });
            }
        }
        all
    }

    fn identifier_history(&self, meter: MeterId, kind: IdentifierKind) -> Vec<IdentifierPeriod> {
        if let Some(periods) = self.identifiers.get(&(meter, kind)) {
            return periods.clone();
        }
        let mut periods = Vec::new();
        for (from, setup) in self.billing.setups(meter) {
            continue_with(&mut periods, from, named(setup, kind));
        }
        periods
    }

    pub(crate) fn set_identifiers(&mut self, new: &Identifiers) -> Result<(), Rejection> {
        self.registry
            .device(new.meter)
            .ok_or(Rejection::UnknownMeter)?;
        self.fairness.check_text(&new.reason)?;
        ensure(new.is_valid(), Rejection::IdentifiersInvalid)?;
        self.identifiers
            .insert((new.meter, new.kind), new.periods.clone());
        Ok(())
    }

    /// Extends an explicitly set identifier history if an amendment changes the identifier. Call
    /// this before storing the amended setup.
    pub(crate) fn amend_identifiers(&mut self, amendment: &Amendment) {
        let old = self.billing.setup(amendment.meter, amendment.from);
        for kind in KINDS {
            let new = named(&amendment.setup, kind);
            if new != old.and_then(|old| named(old, kind))
                && let Some(periods) = self.identifiers.get_mut(&(amendment.meter, kind))
            {
                continue_with(periods, amendment.from, new);
            }
        }
    }
}

fn named(setup: &MeterSetup, kind: IdentifierKind) -> Option<&str> {
    match kind {
        IdentifierKind::Meter => setup.asset.as_deref(),
        IdentifierKind::Plant => setup.plant.as_deref(),
    }
}
