//! The sample tenants of a practice park, and their readings of its first day.

use std::fmt::Write as _;

use wattle_formats::genesis::GenesisBody;
use wattle_market::interval::DeliveryInterval;
use wattle_words::moment::plain_text;

use super::{Setup, Step};
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

pub(super) const READINGS_FILE: &str = "readings.csv";
const TENANTS_FILE: &str = "tenants.csv";

const TENANTS: &str = "\
participant,key,building,connection,generation,meter,asset,mode,legal name,bank account
park-operator,,,2MW,,main-import,grid-in,interval,Practice Park,0000000000
park-operator,,,2MW,,main-export,grid-out,interval,,
warehouse,new,1,300kW,300kW,load,warehouse,interval,,
warehouse,,1,300kW,300kW,generation,roof,interval,,
mill,new,2,1MW,,load,mill,interval,,
cafe,new,3,50kW,,load,cafe,interval,,
";

impl Setup<'_> {
    /// Registers the tenants, and leaves their readings for the user to edit and import.
    pub(super) fn add_samples(&self, park: &GenesisBody) -> Result<(), Failure> {
        let list = self.office.join(TENANTS_FILE);
        folder::replace(&list, TENANTS.as_bytes())?;
        folder::replace(&self.office.join(READINGS_FILE), readings(park).as_bytes())?;

        self.take(Step::Import(list))?;
        self.take(Step::GrantCredit)
    }
}

/// Each meter's kWh in each interval of a sunny working day.
fn readings(park: &GenesisBody) -> String {
    let mut text = "interval start,roof (kWh),warehouse (kWh),mill (kWh),cafe (kWh),\
                    grid-in (kWh),grid-out (kWh)\n"
        .to_owned();
    for quarter in 0..DeliveryInterval::PER_DAY {
        let is_open = (32..72).contains(&quarter);
        let roof = 48_u64.saturating_sub(3 * quarter.abs_diff(48));
        let [warehouse, mill, cafe] = if is_open { [8, 30, 3] } else { [2, 10, 1] };
        let used: u64 = warehouse + mill + cafe;

        let time = plain_text(park.first_interval.plus(quarter), park.utc_offset_minutes);
        let imported = used.saturating_sub(roof);
        let exported = roof.saturating_sub(used);
        writeln!(
            text,
            "{time},{roof},{warehouse},{mill},{cafe},{imported},{exported}"
        )
        .expect("writing to a String cannot fail");
    }
    text
}
