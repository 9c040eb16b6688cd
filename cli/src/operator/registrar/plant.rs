//! `wattle registrar plant`.

use clap::{Args, ValueEnum};
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::Ratio;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_office::plan::plant::{self, NewMeter, PlantRequest, Wiring};
use wattle_office::plan::reading::ReadingRequest;
use wattle_words::amount;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::arguments::values::ratio;
use crate::shared::changes::meter_setup::args::band_register;
use crate::shared::changes::review::{Gate, ReviewArgs, backdate_if_past};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// `wattle registrar plant`.
#[derive(Debug, Args)]
pub(crate) struct PlantArgs {
    /// The tenant's present metering point
    #[arg(long)]
    point: u32,

    /// The plant's rated power, such as 200kW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    power: u32,

    /// The plant's own feed-in price, such as that of a plant built since June 2025 [default: the
    /// park's]
    #[arg(long, value_name = "PRICE", value_parser = amount::printed_price)]
    feed_in: Option<Price>,

    /// Where the plant is connected
    #[arg(long, value_enum)]
    wiring: WiringArg,

    /// The plant's first interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    from: Option<Moment>,

    /// Reading of the tenant's hand-read meter at that time
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    last: Option<WattHours>,

    /// One of its time-of-use registers, such as valley=812.4kWh (repeatable)
    #[arg(long, value_name = "BAND=ENERGY", value_parser = band_register, requires = "last")]
    last_band: Vec<(usize, WattHours)>,

    /// First reading of the plant's meter
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    generation: WattHours,

    /// Transformer ratio of the plant's meter, such as 400/5
    #[arg(long, value_name = "N/M", value_parser = ratio, default_value = "1")]
    generation_ratio: Ratio,

    /// Asset number of the plant's meter
    #[arg(long, value_name = "NUMBER")]
    generation_asset: Option<String>,

    /// Public key of the plant's meter, if a gateway reads it
    #[arg(long, value_name = "KEY")]
    generation_key: Option<PublicKey>,

    /// First import reading of the two-way meter
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    import: Option<WattHours>,

    /// First export reading of the two-way meter
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    export: Option<WattHours>,

    /// Transformer ratio of the two-way meter [default: the present meter's]
    #[arg(long, value_name = "N/M", value_parser = ratio)]
    two_way_ratio: Option<Ratio>,

    /// Asset number of the two-way meter [default: the present meter's]
    #[arg(long, value_name = "NUMBER")]
    two_way_asset: Option<String>,

    /// Public key for its import, if a gateway reads it
    #[arg(long, value_name = "KEY")]
    import_key: Option<PublicKey>,

    /// Public key for its export, if a gateway reads it
    #[arg(long, value_name = "KEY")]
    export_key: Option<PublicKey>,

    #[command(flatten)]
    review: ReviewArgs,
}

/// Where a plant is connected.
#[derive(Debug, Clone, Copy, ValueEnum)]
enum WiringArg {
    /// Behind the tenant's meter, which counts in both directions
    Behind,
    /// On the park's side of that meter, which still counts all consumption
    Before,
}

pub(super) fn run(
    args: &PlantArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let office = park.office(registry);
    let request = args.request(park, office)?;
    if request.from < park.status.next_open() && args.review.reason.is_none() {
        let hint = tr!("add --reason TEXT to backdate it");
        return Err(Failure::usage(tr!("the start date has passed"), hint));
    }

    let key = park.key(REGISTRAR_KEY)?;
    let planned = with_records(park, registry, &key, |it| plant::plan(&request, office, it))?;
    let mut plan = planned?;

    if let Some(reason) = &args.review.reason {
        let actions = plan.actions.into_iter();
        plan.actions = actions
            .map(|it| backdate_if_past(it, reason, park))
            .collect();
    }
    let gate = Gate::with_key(park, registry, args.review.consent, key);
    gate.run_saying(plan, &tr!("the plant is registered"), output)
}

impl PlantArgs {
    fn request(
        &self,
        park: &Park<'_>,
        office: wattle_office::Park<'_>,
    ) -> Result<PlantRequest, Failure> {
        let point = PointId(self.point);
        let from = park.next_open(self.from)?;
        let wiring = match self.wiring {
            WiringArg::Behind => Wiring::BehindMeter,
            WiringArg::Before => Wiring::BeforeMeter,
        };
        let mut request = PlantRequest::new(point, from, self.power, wiring);
        request.feed_in = self.feed_in;

        if let Some(meter) = plant::purchase_meter(point, office).filter(|_| self.last.is_some()) {
            let mut reading = ReadingRequest::new(meter, from, self.last);
            for &(band, register) in &self.last_band {
                reading.bands[band] = Some(register);
            }
            request.readings.push(reading);
        }

        request.generation = new_meter(Some(self.generation), self.generation_key);
        request.generation.asset.clone_from(&self.generation_asset);
        request.generation.ratio = Some(self.generation_ratio);
        request.import = new_meter(self.import, self.import_key);
        request.import.asset.clone_from(&self.two_way_asset);
        request.import.ratio = self.two_way_ratio;
        request.export = new_meter(self.export, self.export_key);
        Ok(request)
    }
}

fn new_meter(register: Option<WattHours>, key: Option<PublicKey>) -> NewMeter {
    NewMeter {
        register,
        key,
        ..NewMeter::default()
    }
}
