//! Profiles: files that describe a device's register map.

use std::path::Path;

use serde::Deserialize;
use toml::{Table, Value};

use crate::address::{DeviceAddress, WireProtocol};
use crate::device::{DLT645, SUNSPEC, SUNSPEC_PV_INPUT};
use crate::error::DeviceError;
use crate::layout::{Layout, REQUEST_REGISTERS_MAX, TABLES};
use crate::number::text;
use crate::point::Image;
use crate::snapshot::Snapshot;
use crate::topics::{self, Topics};
use tr::tr;

/// The profiles that come with this library.
const EMBEDDED: [(&str, &str); 14] = [
    ("acrel", include_str!("../profiles/acrel.toml")),
    (
        "chint-dtsu666",
        include_str!("../profiles/chint-dtsu666.toml"),
    ),
    (
        "generic-float",
        include_str!("../profiles/generic-float.toml"),
    ),
    (
        "generic-integer",
        include_str!("../profiles/generic-integer.toml"),
    ),
    ("goodwe-et", include_str!("../profiles/goodwe-et.toml")),
    ("growatt", include_str!("../profiles/growatt.toml")),
    ("growatt-sph", include_str!("../profiles/growatt-sph.toml")),
    ("huawei-emma", include_str!("../profiles/huawei-emma.toml")),
    (
        "huawei-smartlogger",
        include_str!("../profiles/huawei-smartlogger.toml"),
    ),
    (
        "huawei-smartlogger-meter",
        include_str!("../profiles/huawei-smartlogger-meter.toml"),
    ),
    (
        "huawei-sun2000",
        include_str!("../profiles/huawei-sun2000.toml"),
    ),
    ("schneider", include_str!("../profiles/schneider.toml")),
    ("sungrow-sg", include_str!("../profiles/sungrow-sg.toml")),
    ("sungrow-sh", include_str!("../profiles/sungrow-sh.toml")),
];

/// Bytes that the file of a profile may have.
const FILE_BYTES_MAX: u64 = 64 * 1024;

/// Shorter text is too easily found in another device's numbers.
const SERIAL_BYTES_MIN: usize = 10;

/// The profiles that a device may have.
#[derive(Debug, Clone)]
pub struct Profiles {
    tables: Vec<(String, Table)>,
}

/// The register map of one type of device.
#[derive(Debug, Clone, PartialEq)]
pub struct Profile {
    pub(crate) head: Head,
    pub(crate) layout: Layout,
}

/// A profile's metadata and connection settings.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Head {
    /// The devices that the profile covers.
    pub(crate) title: String,
    /// The document that specifies the registers.
    pub(crate) source: String,
    /// How the profile was tested.
    pub(crate) tried: String,
    /// The default Modbus unit ID.
    #[serde(default = "unit")]
    pub(crate) unit: u8,
    #[serde(default)]
    pub(crate) table: RegisterTable,
    /// The most unused registers between two values in one request.
    #[serde(default)]
    pub(crate) gap: u16,
    /// The delay between requests.
    #[serde(default = "pause_ms")]
    pub(crate) pause_ms: u64,
    /// The delay after connecting.
    #[serde(default)]
    pub(crate) settle_ms: u64,
    /// Whether the device's clock shows local time.
    #[serde(default)]
    pub(crate) clock_is_local: bool,
    /// How to detect the device. Without this, the profile must be named in the address.
    pub(crate) recognize: Option<DeviceSignature>,
}

/// Which of a device's two tables of registers is read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum RegisterTable {
    #[default]
    Holding,
    Input,
}

/// Text in registers that identifies a type of device.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DeviceSignature {
    pub(crate) at: u16,
    pub(crate) words: u16,
    /// The accepted prefixes. If there are none, the text must look like a serial number.
    #[serde(default)]
    pub(crate) begins: Vec<String>,
}

fn unit() -> u8 {
    1
}

fn pause_ms() -> u64 {
    20
}

impl DeviceSignature {
    pub(crate) fn matches_registers(&self, words: &[u16]) -> bool {
        let text = text(words);
        if self.begins.is_empty() {
            return text.len() >= SERIAL_BYTES_MIN
                && text.bytes().all(|it| it.is_ascii_alphanumeric());
        }
        self.begins.iter().any(|begin| text.starts_with(begin))
    }
}

impl Profile {
    /// Reads the text of a profile's file.
    ///
    /// # Errors
    /// If the profile is invalid. The message is meant for its author.
    pub fn parse(text: &str) -> Result<Profile, String> {
        let table: Table = text.parse().map_err(|error| format!("{error}"))?;
        Profile::from_table(table, &[])
    }

    /// Decodes blocks of registers, each given with its first address. The device's clock is not
    /// corrected for its time zone.
    ///
    /// # Errors
    /// If a value is invalid.
    pub fn snapshot(&self, runs: &[(u16, &[u16])]) -> Result<Snapshot, String> {
        let mut image = Image::default();
        for (first, words) in runs {
            image.add(*first, words.to_vec());
        }
        self.layout.snapshot(&image, 0)
    }

    fn from_table(mut table: Table, chosen: &[&str]) -> Result<Profile, String> {
        let variants = match table.remove("variant") {
            Some(Value::Table(variants)) => variants,
            Some(_) => return Err(tr!("`variant` must be a table; use [variant.NAME]")),
            None => Table::new(),
        };
        for name in chosen {
            let Some(Value::Table(variant)) = variants.get(*name) else {
                let known: Vec<&str> = variants.keys().map(String::as_str).collect();
                let known = if known.is_empty() {
                    tr!("the profile has no variants")
                } else {
                    tr!("choose one of: {}", known.join(", "))
                };
                return Err(tr!(
                    "unknown variant {name}; {known}",
                    name = format!("{name:?}"),
                    known
                ));
            };
            for (key, value) in variant {
                // `generation` replaces one register, whereas `register` replaces all of them.
                match table.get_mut("register") {
                    Some(Value::Table(registers)) if key == "generation" => {
                        registers.insert(key.clone(), value.clone())
                    }
                    _ => table.insert(key.clone(), value.clone()),
                };
            }
        }
        let layout = split_layout(&mut table)?;
        let head: Head = table.try_into().map_err(|error| format!("{error}"))?;
        if let Some(recognize) = &head.recognize
            && !(1..=REQUEST_REGISTERS_MAX).contains(&recognize.words)
        {
            return Err(tr!(
                "`recognize` must read 1 to {words_max} words",
                REQUEST_REGISTERS_MAX
            ));
        }
        Ok(Profile { head, layout })
    }
}

/// Removes the layout's tables from a parsed profile, and validates the layout.
pub(crate) fn split_layout(table: &mut Table) -> Result<Layout, String> {
    let parts = TABLES.iter().filter_map(|name| table.remove_entry(*name));
    let parts: Table = parts.collect();
    let layout: Layout = parts.try_into().map_err(|error| format!("{error}"))?;
    layout.check()?;
    Ok(layout)
}

impl Profiles {
    /// The profiles that come with this library.
    ///
    /// # Errors
    /// If a built-in profile is invalid, which this package's tests rule out.
    pub fn embedded() -> Result<Profiles, DeviceError> {
        let mut tables = Vec::new();
        for (name, text) in EMBEDDED {
            tables.push((name.to_owned(), parse_table(name, text)?));
        }
        Ok(Profiles { tables })
    }

    /// The name and text of each built-in register profile and MQTT profile.
    pub fn files() -> impl Iterator<Item = (&'static str, &'static str)> {
        EMBEDDED.into_iter().chain(topics::EMBEDDED)
    }

    /// Adds the profiles of a folder, one for each file `NAME.toml`. A profile of the same name
    /// takes the place of the older one.
    ///
    /// # Errors
    /// If the folder or one of its profiles cannot be read.
    pub fn add_folder(&mut self, folder: &Path) -> Result<(), DeviceError> {
        let trouble = |reason: std::io::Error| {
            let reason = tr!("{reason}; check the profile directory", reason);
            DeviceError::profile(folder.display(), reason)
        };
        let entries = std::fs::read_dir(folder).map_err(trouble)?;
        let mut files = Vec::new();
        for entry in entries {
            let path = entry.map_err(trouble)?.path();
            if path.extension().is_some_and(|end| end == "toml") {
                files.push(path);
            }
        }
        files.sort();
        for file in files {
            let name = file.file_stem().unwrap_or_default().to_string_lossy();
            let table = read_table(&file)?;
            Profile::from_table(table.clone(), &[])
                .map_err(|reason| DeviceError::profile(file.display(), reason))?;
            self.tables.retain(|(known, _)| *known != name);
            self.tables.push((name.into_owned(), table));
        }
        Ok(())
    }

    /// The names of all profiles.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.tables.iter().map(|(name, _)| name.as_str())
    }

    /// Looks up a profile by name, with optional variants (`chint-dtsu666+power-kw`), or by a file
    /// path that ends in `.toml`.
    ///
    /// # Errors
    /// If there is none of that name, or its file cannot be read.
    pub fn find(&self, name: &str) -> Result<Profile, DeviceError> {
        let mut parts = name.split('+');
        let base = parts.next().unwrap_or_default();
        let variants: Vec<&str> = parts.collect();
        let table = if base.ends_with(".toml") {
            read_table(Path::new(base))?
        } else {
            let known = self.tables.iter().find(|(known, _)| known == base);
            let missing =
                || DeviceError::profile(name, tr!("not found; choose one of: {}", self.list()));
            known.ok_or_else(missing)?.1.clone()
        };
        Profile::from_table(table, &variants).map_err(|reason| DeviceError::profile(name, reason))
    }

    /// Validates an address and its profile without contacting the device.
    ///
    /// # Errors
    /// If the address is invalid, or its profile cannot be loaded.
    pub fn check(&self, address: &DeviceAddress) -> Result<(), DeviceError> {
        let place = address.place()?;
        match (place.speech, address.profile.as_deref()) {
            (WireProtocol::Mqtt, profile) => Topics::named(&place, profile).map(|_| ()),
            // These protocols need no register map.
            (_, None | Some(SUNSPEC | SUNSPEC_PV_INPUT | DLT645)) => Ok(()),
            (_, Some(name)) => self.find(name).map(|_| ()),
        }
    }

    /// The names in one line.
    pub(crate) fn list(&self) -> String {
        self.names().collect::<Vec<_>>().join(", ")
    }

    /// The profiles that support detection. Those that match a model name come first, because that
    /// is better evidence than a serial number.
    pub(crate) fn detectable(&self) -> impl Iterator<Item = (&str, Profile, DeviceSignature)> {
        let all = self.tables.iter().filter_map(|(name, table)| {
            let profile = Profile::from_table(table.clone(), &[]).ok()?;
            let recognize = profile.head.recognize.clone()?;
            Some((name.as_str(), profile, recognize))
        });
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|(_, _, recognize)| recognize.begins.is_empty());
        all.into_iter()
    }
}

fn read_table(file: &Path) -> Result<Table, DeviceError> {
    parse_table(&file.display().to_string(), &read_text(file)?)
}

/// The text of a profile's file.
pub(crate) fn read_text(file: &Path) -> Result<String, DeviceError> {
    let trouble = |reason: String| DeviceError::profile(file.display(), reason);
    let size = std::fs::metadata(file).map(|metadata| metadata.len());
    if size.is_ok_and(|size| size > FILE_BYTES_MAX) {
        return Err(trouble(tr!(
            "the file exceeds {} KiB",
            FILE_BYTES_MAX / 1024
        )));
    }
    std::fs::read_to_string(file)
        .map_err(|error| trouble(tr!("{error}; check the file path", error)))
}

fn parse_table(name: &str, text: &str) -> Result<Table, DeviceError> {
    text.parse::<Table>()
        .map_err(|error| DeviceError::profile(name, error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_profile_parses_and_cites_its_source() {
        let profiles = Profiles::embedded().unwrap();
        for (name, table) in &profiles.tables {
            let profile = profiles.find(name).unwrap();
            assert!(profile.head.source.len() > 20, "{name}");
            assert_eq!(profile.head.tried, "on a simulator only", "{name}");
            assert!(!profile.layout.register.is_empty(), "{name}");
            let Some(Value::Table(variants)) = table.get("variant") else {
                continue;
            };
            for variant in variants.keys() {
                let varied = profiles.find(&format!("{name}+{variant}")).unwrap();
                assert_ne!(varied, profile, "{name}+{variant}");
            }
        }
    }

    #[test]
    fn unknown_profile_error_lists_the_valid_names() {
        let profiles = Profiles::embedded().unwrap();
        let error = profiles.find("huawai").unwrap_err().to_string();
        assert!(error.contains("huawei-sun2000"), "{error}");
        let error = profiles.find("chint-dtsu666+kw").unwrap_err().to_string();
        assert!(error.contains("power-kw"), "{error}");
    }

    #[test]
    fn unknown_keys_and_invalid_ranges_are_rejected() {
        let head = "title = 'a'\nsource = 'b'\ntried = 'c'\n";
        assert!(Profile::parse(head).is_ok());
        let odd = [
            "registers = 1",
            "[power]\nat = 1\ntype = 'u32'\nunits = 'kW'",
            "[power]\nat = 65535\ntype = 'u32'",
            "[register.sideways]\nat = 1\ntype = 'u32'",
            "[identity]\nmodel = { at = 1, words = 200 }",
        ];
        for odd in odd {
            assert!(Profile::parse(&format!("{head}{odd}")).is_err(), "{odd}");
        }
    }

    /// The profile that the manual shows.
    fn manual() -> &'static str {
        let manual = include_str!("../../../../docs/guides/integrator/add-a-device.md");
        let (_, after) = manual.split_once("```toml\n").unwrap();
        after.split_once("```").unwrap().0
    }

    #[test]
    fn documented_battery_profile_supports_control() {
        let manual = include_str!("../../../../docs/guides/integrator/add-a-device.md");
        let mut parts = manual.split("```toml\n").skip(2);
        let (battery, _) = parts.next().unwrap().split_once("```").unwrap();
        let head = "title = 'a'\nsource = 'b'\ntried = 'c'\n";
        let profile = Profile::parse(&format!("{head}{battery}")).unwrap();
        assert!(profile.layout.battery.unwrap().is_controllable());
        let half = battery.replace("release", "ends");
        assert!(Profile::parse(&format!("{head}{half}")).is_err());
    }

    #[test]
    fn custom_profiles_are_found_by_path_or_in_the_profile_folder() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("hall-3.toml");
        std::fs::write(&file, manual()).unwrap();
        let mut profiles = Profiles::embedded().unwrap();
        let path = file.to_str().unwrap();
        let profile = profiles.find(path).unwrap();
        assert_eq!(profile.head.title, "Feeder meter of hall 3");
        // 12.345 kW with exchanged registers, and 1,234.56 kWh.
        let runs: [(u16, &[u16]); 2] = [(0x2012, &[0x3039, 0]), (0x101E, &[0x0001, 0xE240])];
        let snapshot = profile.snapshot(&runs).unwrap();
        assert_eq!(snapshot.power_w, Some(12_345));
        assert_eq!(snapshot.registers[0].energy.0, 1_234_560);
        let old = profiles.find(&format!("{path}+old")).unwrap();
        assert_eq!(old.snapshot(&runs).unwrap().power_w, None);

        assert!(profiles.find("hall-3").is_err());
        profiles.add_folder(folder.path()).unwrap();
        assert_eq!(profiles.find("hall-3").unwrap(), profile);
        std::fs::write(&file, "title = 1").unwrap();
        let error = profiles.add_folder(folder.path()).unwrap_err().to_string();
        assert!(error.contains("hall-3.toml"), "{error}");
    }
}
