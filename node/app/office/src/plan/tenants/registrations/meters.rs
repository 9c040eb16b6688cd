//! The meters of a tenant list.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::browser::unowned_key;
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, BandWindow, BillingRead, LoadProfile, MeterSetup};
use wattle_formats::registration::{
    BoundaryMeter, Meter, MeterId, MeterKind, Point, Ratio, Role, TariffId,
};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_reports::bands::Bands;
use wattle_reports::labels::{meter_name, point_name};

use super::Plan;
use crate::park::installed;
use crate::plan::derive::tariff_at;
use crate::plan::tenancy::LATEST;
use crate::plan::tenants::columns::{Key, Line, Windows};
use crate::plan::tenants::rating_of_stated;
use crate::plan::tenants::{next_id, read_mode};
use crate::plan::{Doubt, DoubtCode, Refusal, adoption};

/// A display without decimals drops up to 1 kWh from each register.
const BANDS_TOLERANCE_WH: u128 = 5_000;

/// A registered or planned meter.
pub(super) struct MeterCandidate<'a> {
    id: MeterId,
    /// A main meter has none.
    point: Option<PointId>,
    kind: MeterKind,
    from: DeliveryInterval,
    asset: Option<String>,
    /// The row that describes it.
    line: Option<&'a Line>,
    /// An installation that waits for its parent.
    pending: Option<(String, Meter, MeterSetup)>,
}

fn carries_generation(kind: MeterKind) -> bool {
    matches!(kind, MeterKind::Generation | MeterKind::Export)
}

/// Names the meters that have their connection's rating, although their plant is larger.
pub(super) fn rating_warnings(registry: &Registry) -> impl Iterator<Item = String> {
    registry
        .meters
        .iter()
        .filter(|it| carries_generation(it.kind))
        .filter_map(|meter| {
            let point = &registry
                .points
                .iter()
                .find(|it| it.point.id == meter.point)?
                .point;
            let rated_w = installed(registry, meter.id).map_or(meter.rated_w, |it| it.rated_w);
            (rated_w == point.connection_w && rated_w < point.generation_w).then(|| {
                tr!(
                    "warning: meter {0} is rated at {1} kW, below its plant's {2} kW, so sunny \
                     readings may be rejected. Enter the plant's power in the rated column",
                    meter.id,
                    rated_w / 1_000,
                    point.generation_w / 1_000
                )
            })
        })
}

/// The time-of-use hours of a tariff, if its prices identify them.
pub(in super::super) fn tariff_windows(
    id: TariffId,
    at: DeliveryInterval,
    registry: &Registry,
) -> Option<Vec<BandWindow>> {
    let windows = Bands::of(tariff_at(id, at, registry)?, registry).windows();
    windows.filter(|all| !all.is_empty())
}

pub(super) fn registered(registry: &Registry) -> Vec<MeterCandidate<'_>> {
    let own = registry
        .meters
        .iter()
        .map(|it| (it.id, Some(it.point), it.kind, it.from));
    let main = registry
        .boundary
        .iter()
        .map(|it| (it.id, None, it.kind, it.from));
    let listed = |(id, point, kind, from)| {
        let installed = installed(registry, id);
        let point = installed.and_then(|it| it.point(LATEST)).or(point);
        MeterCandidate {
            id,
            point,
            kind,
            from,
            asset: installed.and_then(|it| it.setup(LATEST).asset),
            line: None,
            pending: None,
        }
    };
    own.chain(main).map(listed).collect()
}

impl<'a> Plan<'a> {
    pub(super) fn meter(&mut self, line: &'a Line, point: Option<Point>) -> Result<(), Refusal> {
        let connection_w = line.connection.or(point.as_ref().map(|it| it.connection_w));
        let plant_w = point
            .as_ref()
            .filter(|_| line.meter.is_some_and(carries_generation))
            .map(|it| it.generation_w);
        let stated = rating_of_stated(line.connection, line.ratio.unwrap_or(Ratio::ONE));
        let rated = line.rated.or(stated.or(connection_w).max(plant_w));

        let is_empty = line.register.is_none_or(|it| it.0 == 0)
            && line.meter_key.is_none()
            && line.rated.is_none()
            && line.asset.is_none()
            && line.ratio.is_none();
        let (kind, rated_w) = match (line.meter, rated) {
            (None, _) if is_empty => return Ok(()),
            (Some(kind), Some(rated)) => (kind, rated),
            _ => {
                return Err(Refusal::new(
                    tr!("the meter's details are incomplete"),
                    tr!("fill in the meter and rated columns"),
                ));
            }
        };
        let point_id = point.as_ref().map(|point| point.id);
        let tariff = point
            .as_ref()
            .map_or(wattle_defaults::park::TARIFF, |point| point.tariff);
        if let Some(place) = self.existing(line, point_id, kind)? {
            return self.revisit(line, place, point_id, tariff);
        }
        self.check_kind(line, point_id, kind)?;
        let id = MeterId(next_id(self.meters.iter().map(|meter| meter.id.0)));
        let from = match point {
            // A new point's meters start with it, unless their rows have a date.
            Some(point)
                if line.from.is_none() && self.points[self.before[2]..].contains(&point) =>
            {
                let first = self
                    .work
                    .rows
                    .iter()
                    .find(|it| it.point.as_ref() == Some(&point));
                self.row().from = first.map_or(point.from, |it| it.from);
                point.from
            }
            _ => self
                .start(line)?
                .max(point.map(|point| point.from).unwrap_or_default()),
        };
        (self.row().meter, self.row().is_new_meter) = (Some(id), true);
        let what = match point_id {
            Some(point) => tr!(
                "meter {0} of {1} at {2}",
                id,
                line.participant,
                point_name(point)
            ),
            None => tr!("meter {}, main meter", id),
        };
        let key = match line.meter_key {
            Some(Key::Given(key)) => key,
            _ => self
                .sources
                .generate(Role::Meter(id))
                .unwrap_or_else(|| unowned_key(id, None)),
        };
        self.is_new_key(key, Role::Meter(id), &tr!("the key of {}", what))?;
        let setup = self.setup(line, tariff, from)?;
        let register = line.register.unwrap_or_default();
        self.question_defaults(line, id);
        let what = tr!("{0}, measures {1}", what, meter_name(kind));
        let what = match (line.ratio, line.register) {
            (None, None) => what,
            (ratio, _) => {
                let ratio = wattle_files::ratio_text(ratio.unwrap_or(Ratio::ONE));
                tr!(
                    "{0}, ratio {1}, opening register {2}",
                    what,
                    ratio,
                    register
                )
            }
        };
        if point_id.is_some() {
            let described = format!("{}: {what}", tr!("line {}", line.line));
            self.work.plan.new_meters.push((kind, described));
        }

        let mut pending = None;
        match (
            point_id.map(|point| Meter {
                id,
                point,
                kind,
                key,
                from,
                register,
                rated_w,
            }),
            setup,
        ) {
            (Some(meter), None) => self.push(line.line, what, Action::RegisterMeter(meter)),
            (Some(meter), Some(setup)) => pending = Some((what, meter, setup)),
            (None, setup) => {
                let main = BoundaryMeter {
                    id,
                    kind,
                    key,
                    from,
                    register,
                    rated_w,
                };
                self.push(line.line, what, Action::RegisterBoundaryMeter(main));
                self.describe_main(line, id, from, rated_w, setup);
            }
        }
        self.meters.push(MeterCandidate {
            id,
            point: point_id,
            kind,
            from,
            asset: line.asset.clone(),
            line: Some(line),
            pending,
        });
        self.open_bands(line, id, from)
    }

    /// Whether a point has a meter, with this asset number if one is given.
    pub(super) fn has_meter(&self, point: PointId, asset: Option<&String>) -> bool {
        let mut own = self.meters.iter().filter(|it| it.point == Some(point));
        own.any(|it| asset.is_none() || it.asset.as_ref() == asset)
    }

    /// Points out what a new meter's row leaves open. A list that gives no kind comes from an
    /// office, whose meters may be read by hand although it does not say so.
    fn question_defaults(&mut self, line: &Line, meter: MeterId) {
        let is_unstated = read_mode::is_unstated(line, self.has_hand_read_rows);
        let is_answered = is_unstated && self.start.read_mode.is_some();
        self.work.plan.lacks_read_mode |=
            is_unstated && !is_answered && self.registry.billing.is_some();

        let answer = is_answered.then(|| self.answered_profile(line).is_some());
        let is_periodic = line.is_periodic.or(answer);
        if line.is_kind_assumed {
            let text = match is_periodic {
                Some(_) => tr!("the row names no other kind, so the meter measures consumption"),
                None => tr!(
                    "the meter's kind and mode are missing, so it measures consumption every 15 \
                     minutes. If it is read by hand, add the columns mode and profile"
                ),
            };
            self.warn(line, text);
        }
        if line.register.is_none() && is_periodic.unwrap_or(line.is_kind_assumed) {
            let text = tr!(
                "line {0}: meter {1} has no opening register, so its first reading would be \
                 billed in full. Enter it in the column register, or 0 for a new meter.",
                line.line,
                meter
            );
            let doubt = Doubt::missing(DoubtCode::OpeningAtZero, text);
            self.work.plan.doubts.push(doubt);
        }
    }

    /// The profile of a meter that is read by hand according to the user, and not to its row.
    fn answered_profile(&self, line: &Line) -> Option<LoadProfile> {
        let answer = self.start.read_mode?;
        read_mode::is_unstated(line, self.has_hand_read_rows).then(|| answer.profile(line.meter))?
    }

    /// A row with another key is a new meter, although it may describe a registered device.
    pub(super) fn question_second_meters(&mut self) {
        let has_key = |line: &Line| matches!(line.meter_key, Some(Key::Given(_)));
        let registered = self.registry.meters.len() + self.registry.boundary.len();
        let (old, new) = self.meters.split_at(registered);

        for meter in new.iter().filter(|it| it.line.is_some_and(has_key)) {
            let twin = old.iter().find(|other| {
                (other.point, other.kind) == (meter.point, meter.kind)
                    && other.line.is_none()
                    && (other.asset.is_none() || meter.asset.is_none())
            });
            let doubt = twin.map(|it| adoption::second_meter_doubt(it.id));
            self.work.plan.doubts.extend(doubt);
        }
    }

    /// Recognizes a registered meter by its key, its asset number, or else its point and kind.
    fn existing(
        &self,
        line: &Line,
        point: Option<PointId>,
        kind: MeterKind,
    ) -> Result<Option<usize>, Refusal> {
        let all = || self.meters.iter();
        let by_asset =
            all().position(|it| it.asset.is_some() && it.asset == line.asset && it.kind == kind);
        let by_asset = by_asset
            .or_else(|| all().position(|it| (Some(it.id.0), it.kind) == (line.meter_id, kind)));

        // One meter can have the rows of a tenant and of a successor.
        let is_successive = |first: &&Line| {
            first.until.or(line.until).flatten().is_some() && first.from != line.from
        };
        if let Some(first) = by_asset
            .and_then(|place| self.meters[place].line)
            .filter(|it| !is_successive(it))
        {
            return Err(Refusal::new(
                tr!("line {} has the same asset number", first.line),
                tr!(
                    "correct the cell. For a successor, fill in until in the earlier tenant's \
                     row and from in the later one's"
                ),
            ));
        }

        if let Some(Key::Given(key)) = line.meter_key {
            let before = &self.keys[..self.before[1]];
            return Ok(all()
                .position(|it| before.contains(&(key, Role::Meter(it.id))))
                .or(by_asset));
        }

        let is_named = |other: &MeterCandidate<'_>| {
            other.asset.is_some()
                && (line.asset.is_some() || self.lines.iter().any(|row| row.asset == other.asset))
        };
        Ok(by_asset.or_else(|| {
            all().position(|it| {
                (it.point, it.kind) == (point, kind) && it.line.is_none() && !is_named(it)
            })
        }))
    }

    /// A registered meter cannot change between consumption and generation.
    fn check_kind(
        &self,
        line: &Line,
        point: Option<PointId>,
        kind: MeterKind,
    ) -> Result<(), Refusal> {
        let is_listed = |other: &MeterCandidate<'_>| {
            self.lines
                .iter()
                .any(|row| (&row.asset, row.meter) == (&other.asset, Some(other.kind)))
        };
        let is_one_way = |kind| matches!(kind, MeterKind::Load | MeterKind::Generation);
        let mut same = self
            .meters
            .iter()
            .filter(|it| it.asset.is_some() && (&it.asset, it.point) == (&line.asset, point));
        match same.find(|it| is_one_way(it.kind) && is_one_way(kind) && !is_listed(it)) {
            Some(it) => Err(Refusal::new(
                tr!(
                    "meter {} has this asset number, and a meter's kind cannot change",
                    it.id
                ),
                tr!(
                    "restore the kind. For another kind, list a new meter with another asset \
                     number, and enter no more readings for this one"
                ),
            )),
            None => Ok(()),
        }
    }

    /// Recognizes the meter of a tenancy that has an end. Nothing new is registered for it.
    pub(super) fn former_meter(&mut self, line: &'a Line, point: &Point) -> Result<(), Refusal> {
        let existing = line
            .meter
            .map(|kind| self.existing(line, Some(point.id), kind));
        if let Some(place) = existing.transpose()?.flatten() {
            self.meters[place].line.get_or_insert(line);
            self.row().meter = Some(self.meters[place].id);
        }
        Ok(())
    }

    /// Completes an interrupted import of a meter.
    fn revisit(
        &mut self,
        line: &'a Line,
        place: usize,
        point: Option<PointId>,
        tariff: TariffId,
    ) -> Result<(), Refusal> {
        self.meters[place].line.get_or_insert(line);
        let MeterCandidate {
            id,
            from,
            point: registered,
            ..
        } = self.meters[place];
        self.known.insert(format!("meter {id}"));
        self.row().meter = Some(id);
        let Some(meter) = installed(self.registry, id) else {
            return Ok(());
        };
        let is_fresh = self
            .registry
            .billing
            .iter()
            .any(|billing| billing.from.max(self.start.unclosed) <= from)
            && meter.setups.is_empty()
            && meter.ratios.is_empty();
        if line.is_main && is_fresh {
            let setup = self.setup(line, tariff, from)?;
            self.row().is_new_meter = setup.is_some();
            self.describe_main(line, id, from, meter.rated_w, setup);
        }
        if line.bands.is_some() && point == registered {
            self.open_bands(line, id, from)
        } else {
            Ok(())
        }
    }

    /// Resolves the parent that each registered meter's row names.
    pub(super) fn find_parents(&mut self) -> Result<(), Refusal> {
        for (index, line) in self
            .lines
            .iter()
            .enumerate()
            .filter(|it| it.1.meter.is_some())
        {
            let parent = self.parent(line).map_err(|it| it.on_line(line.line))?;
            self.work.rows[index].parent = parent.map(|it| it.id);
        }
        Ok(())
    }

    /// The attributes under the billing rules, except for the parent. `None` for a plain meter.
    fn setup(
        &mut self,
        line: &Line,
        tariff: TariffId,
        from: DeliveryInterval,
    ) -> Result<Option<MeterSetup>, Refusal> {
        let answered = self.answered_profile(line);
        let mut setup = MeterSetup {
            periodic: line.is_periodic == Some(true) || answered.is_some(),
            profile: line.profile.clone().or(answered),
            ..MeterSetup::default()
        };
        setup.windows = match &line.windows {
            None => Vec::new(),
            Some(Windows::Listed(windows)) => windows.clone(),
            Some(Windows::OfTariff) => {
                tariff_windows(tariff, from, self.registry).ok_or_else(|| {
                    Refusal::new(
                        tr!("the tariff's prices do not identify its time-of-use bands"),
                        tr!("list the windows, such as peak=08:00-11:00 valley=00:00-06:00"),
                    )
                })?
            }
        };

        let is_plain = setup == MeterSetup::default()
            && line.parent.is_none()
            && line.ratio.is_none_or(|ratio| ratio == Ratio::ONE);
        let is_covered = self
            .registry
            .billing
            .iter()
            .any(|billing| billing.from <= from);
        if is_plain && (line.asset.is_none() || !is_covered) {
            return Ok(None);
        }

        if !is_covered {
            return Err(Refusal::new(
                tr!("ratios, sub-meters and periodic reads need the billing rules"),
                tr!(
                    "in a new park, run wattle registrar start first. Otherwise clear those \
                     cells, and set a ratio with wattle registrar meter-ratio"
                ),
            ));
        }
        if setup.periodic && setup.profile.is_none() && !line.is_main {
            return Err(Refusal::new(
                tr!(
                    "a periodic meter needs a load profile, which affects its time-of-use \
                     charges"
                ),
                tr!("enter flat, day-shift, night-shift or daylight in the profile column"),
            ));
        }

        Ok(Some(MeterSetup {
            asset: line.asset.clone(),
            ..setup
        }))
    }

    /// A main meter's registration has no attributes, so an amendment adds them.
    fn describe_main(
        &mut self,
        line: &Line,
        meter: MeterId,
        from: DeliveryInterval,
        rated_w: u32,
        setup: Option<MeterSetup>,
    ) {
        let Some(setup) = setup else { return };
        let ratio = line.ratio.unwrap_or(Ratio::ONE);
        let reason = tr!("initial setup");
        let action = Action::AmendMeter(Box::new(Amendment {
            meter,
            from,
            ratio,
            rated_w,
            setup,
            reason,
        }));
        self.push(line.line, tr!("attributes of meter {}", meter), action);
    }

    fn open_bands(
        &mut self,
        line: &Line,
        id: MeterId,
        from: DeliveryInterval,
    ) -> Result<(), Refusal> {
        let register = line.register.unwrap_or_default();
        let bands = line.bands.unwrap_or_default();
        let sum: i128 = bands.iter().map(|band| i128::from(band.0)).sum();
        let adds_up = sum.abs_diff(register.0.into()) <= BANDS_TOLERANCE_WH;

        match (line.windows.is_some(), line.bands.is_some()) {
            (false, _) => {}
            _ if adds_up => self.work.plan.opening.push((
                id,
                BillingRead {
                    interval: from.minus(1),
                    register,
                    bands: Some(bands),
                },
            )),
            (true, true) => {
                return Err(Refusal::new(
                    tr!("the time-of-use registers do not add up to the total"),
                    tr!(
                        "correct them, or clear them and use wattle metering read --yes=band_mismatch"
                    ),
                ));
            }
            (true, false) => self.warn(
                line,
                tr!(
                    "without opening time-of-use registers, the first period is billed by \
                     profile"
                ),
            ),
        }
        Ok(())
    }

    /// Every meter is behind the main meter, so that is no parent.
    fn parent(&self, line: &Line) -> Result<Option<&MeterCandidate<'a>>, Refusal> {
        let Some(name) = &line.parent else {
            return Ok(None);
        };
        let possible = || {
            self.meters
                .iter()
                .filter(|it| matches!(it.kind, MeterKind::Load | MeterKind::Import))
        };
        let found = possible()
            .find(|it| it.asset == line.parent)
            .or_else(|| possible().find(|it| it.id.to_string() == name.trim_start_matches('#')));
        let found = found.ok_or_else(|| {
            Refusal::new(
                tr!("unknown parent meter {}", name),
                tr!("give the asset number or ID of a load or import meter"),
            )
        })?;
        Ok(Some(found).filter(|it| it.point.is_some()))
    }

    /// Plans the waiting installations, parents first.
    pub(super) fn install_meters(&mut self) -> Result<(), Refusal> {
        loop {
            let before = self.work.plan.planned.len();
            let mut waiting = None;
            for place in 0..self.meters.len() {
                let MeterCandidate {
                    line: Some(line),
                    pending: Some(_),
                    ..
                } = self.meters[place]
                else {
                    continue;
                };

                let parent = self
                    .parent(line)
                    .map_err(|refusal| refusal.on_line(line.line))?;
                let is_ready = parent.is_none_or(|it| it.pending.is_none());
                let parent = parent.map(|it| it.id);
                let Some((what, meter, setup)) = self.meters[place].pending.take_if(|_| is_ready)
                else {
                    waiting = Some(line.line);
                    continue;
                };

                if setup.periodic && parent.is_some() {
                    self.warn(
                        line,
                        tr!("the parent of a periodic sub-meter gets no park certificates"),
                    );
                }
                let ratio = line.ratio.unwrap_or(Ratio::ONE);
                let setup = Box::new(MeterSetup { parent, ..setup });
                self.push(
                    line.line,
                    what,
                    Action::InstallMeter {
                        meter,
                        ratio,
                        setup,
                    },
                );
            }

            let Some(line) = waiting else { return Ok(()) };
            if self.work.plan.planned.len() == before {
                let what = tr!("the parent meters form a loop");
                return Err(Refusal::new(what, tr!("correct the cell")).on_line(line));
            }
        }
    }
}
