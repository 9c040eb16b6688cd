//! Puts a device into the configuration's text, and keeps the other settings and the comments.

use toml_edit::{ArrayOfTables, DocumentMut, InlineTable, Item, Table, TableLike, value};

use super::Mapping;
use crate::device_output::name;

/// What a `[[device]]` section must say.
pub(super) struct Entry<'a> {
    pub(super) at: String,
    pub(super) profile: Option<String>,
    pub(super) mappings: &'a [Mapping],
    /// The IDs that are no longer reported.
    pub(super) dropped: &'a [u32],
    pub(super) settings: Vec<(&'static str, bool)>,
    /// The place of the section that it continues, if there is one.
    pub(super) section: Option<usize>,
}

impl Entry<'_> {
    pub(super) fn put_into(&self, text: &str) -> anyhow::Result<String> {
        let mut document: DocumentMut = text.parse()?;
        let listed = document.remove("device").map(Item::into_array_of_tables);
        let mut devices: ArrayOfTables = listed.and_then(Result::ok).unwrap_or_default();
        for meters in devices.iter_mut().filter_map(meters_of) {
            self.release_ids(meters);
        }

        let place = self.section.unwrap_or_else(|| {
            devices.push(Table::new());
            devices.len() - 1
        });
        let own = devices.get_mut(place).expect("the section exists");
        let old_address = own.get("at").and_then(Item::as_str).map(str::to_owned);
        self.fill(own);

        // A battery names its grid meter by the address.
        let mut grids = Vec::new();
        for grid in devices.iter_mut().filter_map(grid_of) {
            if grid.as_str() == old_address.as_deref() {
                *grid = value(&self.at);
            }
            grids.extend(grid.as_str().map(str::to_owned));
        }
        devices.retain(|device| {
            let meters = device.get("meters").and_then(Item::as_table_like);
            let at = device.get("at").and_then(Item::as_str);
            meters.is_some_and(|meters| !meters.is_empty())
                || device.contains_key("battery")
                || grids.iter().any(|grid| Some(&grid[..]) == at)
        });

        document.insert("device", Item::ArrayOfTables(devices));
        Ok(document.to_string())
    }

    /// Takes the entry's IDs away from a device.
    fn release_ids(&self, meters: &mut dyn TableLike) {
        let own = self.mappings.iter().map(|mapping| &mapping.meter.0);
        let ids = Vec::from_iter(own.chain(self.dropped).map(|id| i64::from(*id)));
        let taken = meters
            .iter()
            .filter(|(_, id)| id.as_integer().is_some_and(|id| ids.contains(&id)));
        for register in Vec::from_iter(taken.map(|(register, _)| register.to_owned())) {
            meters.remove(&register);
        }
    }

    fn fill(&self, device: &mut Table) {
        device["at"] = value(&self.at);
        match &self.profile {
            Some(profile) => device["profile"] = value(profile),
            None => drop(device.remove("profile")),
        }

        let meters = device.entry("meters").or_insert(value(InlineTable::new()));
        for mapping in self.mappings {
            meters[name(mapping.register)] = value(i64::from(mapping.meter.0));
        }
        meters
            .as_inline_table_mut()
            .into_iter()
            .for_each(InlineTable::fmt);

        for (key, is_on) in &self.settings {
            device[key] = value(*is_on);
        }
    }
}

fn meters_of(device: &mut Table) -> Option<&mut dyn TableLike> {
    device.get_mut("meters")?.as_table_like_mut()
}

fn grid_of(device: &mut Table) -> Option<&mut Item> {
    let battery = device.get_mut("battery")?.as_table_like_mut()?;
    battery.get_mut("grid")
}
