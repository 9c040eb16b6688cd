//! `wattle park init`: a park's keys, its genesis and the regulator's policy.

mod settings_file;

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use serde::Serialize;
use tr::tr;
use wattle_client::keyfile;
use wattle_defaults::park as defaults;
use wattle_defaults::published::by_workdays;
use wattle_formats::genesis::{Genesis, GenesisBody, GenesisError};
use wattle_formats::hash::Hash;
use wattle_formats::hex;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{CarbonFactor, RuleSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_office::plan::prices::{export_below, review_new_park};
use wattle_words::display_name;
use wattle_words::language::translated;
use wattle_words::moment::interval_text;
use wattle_words::terminal::padded;
use zeroize::Zeroizing;

use super::args::ParkInitArgs;
use crate::client::authority::request::Request;
use crate::client::authority::{self, Authority, Certified, NODE_DAYS};
use crate::client::enrollment::office;
use crate::client::failure::{Exit, Failure};
use crate::client::node_file::NodeFile;
use crate::client::output::Output;
use crate::client::park::{REGISTRAR_KEY, REGULATOR_KEY, TREASURER_KEY};
use crate::client::rule_sets::RulesArg;
use crate::client::settings::Settings;
use crate::client::trust::GENESIS_FILE;
use crate::client::{export_price, folder, published, review, secret};
use settings_file::SettingsFile;

const POLICY_FILE: &str = "policy";

const NETWORK_KEY_FILE: &str = "network.key";

const SHARED_FILES: [&str; 4] = [
    NETWORK_KEY_FILE,
    GENESIS_FILE,
    POLICY_FILE,
    display_name::FILE,
];

/// Time between the founding and the first gate, in which nodes start and tenants are registered.
const LEAD_MS: u64 = 15 * 60_000;

/// What was founded.
#[derive(Debug, Serialize)]
struct Founded {
    park: Hash,
    origin: String,
    display_name: Option<String>,
    folder: PathBuf,
    first_interval: DeliveryInterval,
    nodes: usize,
    seal_quorum: usize,
    rules: Vec<RuleSet>,
    /// The published table of tariff 1, if it has one.
    tariff: Option<String>,
    registrar: PublicKey,
    treasurer: PublicKey,
    regulator: PublicKey,
    certificates: Vec<Certified>,
}

pub(crate) fn run(
    args: &ParkInitArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let folder = settings.data_dir()?;
    let file = args
        .settings
        .as_deref()
        .map(SettingsFile::read)
        .transpose()?
        .unwrap_or_default();
    let records = args.nodes.iter().map(|path| NodeFile::read(path));
    let mut records = records.collect::<Result<Vec<NodeFile>, _>>()?;
    let keys = [REGISTRAR_KEY, TREASURER_KEY, REGULATOR_KEY];
    let new_files = [&keys[..], &authority::FILES, &SHARED_FILES].concat();
    let mut applicants = Vec::new();
    if let Some((count, listen)) = args.machines.zip(args.listen) {
        folder::must_be_new(folder, &new_files)?;
        // Mistakes in the settings show before anyone walks to a machine.
        draft(
            args,
            &file,
            (
                names(args, &file)?.0,
                Vec::new(),
                &founding_rules(args, &file)?,
            ),
        )?;
        applicants = office::gather(listen, 1..=count)?;
        records.extend(applicants.iter().map(|it| it.application.record.clone()));
    }
    let requests = records.iter().map(NodeFile::request);
    let requests = requests.collect::<Result<Vec<Option<Request>>, _>>()?;
    let nodes = records.iter().map(|file| file.node.record()).collect();
    // All but the keys is known now, so that a mistake shows before anything is made.
    let (name, display_name) = names(args, &file)?;
    let mut rules = founding_rules(args, &file)?;
    let draft = draft(args, &file, (name, nodes, &rules))?;
    let (first, offset) = (draft.first_interval, draft.utc_offset_minutes);
    let is_past_month = first == first.minus(1).last_of_month(offset).next()
        && first_interval().is_ok_and(|earliest| first < earliest);
    if args.move_in || (is_past_month && args.rules.is_empty() && file.rules.is_none()) {
        rules = defaults::RULES.to_vec();
        rules.sort();
    }
    let regulator = args.regulator_key.or(file.regulator_key);
    check_draft(&draft, &rules, regulator)?;
    let doubts = review_new_park(&draft, &defaults::TERMS, &defaults::tariff().workdays());
    review::doubts(&doubts, settings, args.yes)?;
    output.doubts.extend(doubts);
    let passphrase = secret::new_passphrase(settings, args.no_passphrase)?;
    folder::create(folder)?;
    folder::must_be_new(folder, &new_files)?;
    let make = |name: &str| -> Result<SigningKey, Failure> {
        let passphrase = passphrase.as_ref().map(|text| text.as_str());
        Ok(keyfile::generate(&folder.join(name), passphrase)?)
    };
    let registrar = make(REGISTRAR_KEY)?;
    let body = GenesisBody {
        registrar: registrar.public(),
        treasurer: make(TREASURER_KEY)?.public(),
        regulator: match regulator {
            Some(key) => key,
            None => make(REGULATOR_KEY)?.public(),
        },
        ..draft
    };
    let genesis = sign(&body, &rules, &registrar)?;
    folder::write_new(
        &folder.join(NETWORK_KEY_FILE),
        network_key()?.as_bytes(),
        true,
    )?;
    let policy = genesis.policy().to_string();
    folder::write_new(&folder.join(POLICY_FILE), policy.as_bytes(), false)?;
    let passphrase = passphrase.as_ref().map(|text| text.as_str());
    let authority = Authority::found(folder, &genesis, &registrar, passphrase)?;
    let certified = requests
        .iter()
        .flatten()
        .map(|request| authority.certify(request, NODE_DAYS, folder));
    let certified = certified.collect::<Result<Vec<Certified>, _>>()?;
    if let Some(name) = &display_name {
        let path = folder.join(display_name::FILE);
        folder::write_new(&path, format!("{name}\n").as_bytes(), false)?;
    }
    // Last: a folder with a genesis has everything else.
    folder::write_new(&folder.join(GENESIS_FILE), genesis.signed(), false)?;
    let has_joined = !applicants.is_empty();
    if has_joined {
        office::admit(applicants, None, settings)?;
    }
    print(
        &genesis,
        display_name,
        certified,
        (folder, has_joined),
        output,
    )
}

fn print(
    genesis: &Genesis,
    display_name: Option<String>,
    certificates: Vec<Certified>,
    (folder, has_joined): (&Path, bool),
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let body = genesis.body();
    let table = body
        .tariffs
        .first()
        .and_then(|(_, prices)| by_workdays(prices));
    let founded = Founded {
        park: genesis.park(),
        origin: genesis.origin(),
        display_name,
        folder: folder.to_owned(),
        first_interval: body.first_interval,
        nodes: body.nodes.len(),
        seal_quorum: genesis.seal_quorum(),
        rules: genesis.rules().to_vec(),
        tariff: table.map(|table| table.name.clone()),
        registrar: body.registrar,
        treasurer: body.treasurer,
        regulator: body.regulator,
        certificates,
    };
    output.print(&founded, |writer| {
        let mut row =
            |label: String, value: &dyn Display| writeln!(writer, "{}{value}", padded(&label, 16));
        let first = interval_text(body.first_interval, body.utc_offset_minutes);
        row(tr!("park"), &founded.park)?;
        if let Some(name) = &founded.display_name {
            row(tr!("display name"), name)?;
        }
        row(tr!("ledger" => "origin"), &founded.origin)?;
        row(tr!("first interval"), &first)?;
        row(tr!("nodes"), &founded.nodes)?;
        row(tr!("seal quorum"), &founded.seal_quorum)?;
        row(tr!("rules"), &rules_text(&founded.rules))?;
        let tariff = match table {
            Some(table) => tr!(
                "{0}, flat period {1}, {2}",
                table.name,
                table.flat,
                translated(&table.class)
            ),
            None => tr!("Shanghai's superseded 2023 formula"),
        };
        row(tr!("tariff"), &tariff)?;
        row(tr!("price" => "feed-in"), &body.terms.feed_in)?;
        row(tr!("price" => "export"), &body.terms.export)?;
        row(tr!("wheeling"), &body.terms.wheeling)?;
        for certified in &founded.certificates {
            row(tr!("tls" => "certificate"), &certified.text())?;
        }
        let factor = &body.factor;
        let (name, grams) = (translated(&factor.name), factor.milligrams_per_kwh / 1_000);
        let text = format!("{name} {}: {grams} g/kWh ({})", factor.year, factor.source);
        row(tr!("emissions" => "factor"), &text)
    })?;
    if let Some(table) = table {
        let month = LocalMonth::of(body.first_interval, body.utc_offset_minutes);
        published::warn_of_other_month(table, defaults::TARIFF, month);
    }
    eprintln!("{}", next_steps(&founded, has_joined));
    if genesis.is_move_in() {
        let month = LocalMonth::of(body.first_interval, body.utc_offset_minutes);
        eprintln!("{}", wattle_reports::comparison::real_bills_notice(month));
    }
    Ok(())
}

fn next_steps(founded: &Founded, has_joined: bool) -> String {
    let mut files = vec![GENESIS_FILE, NETWORK_KEY_FILE, "node-ID.crt"];
    files.extend(founded.display_name.as_ref().map(|_| display_name::FILE));
    [
        tr!(
            "The park's files are in {}. Next steps:",
            founded.folder.display()
        ),
        tr!(
            "1. Check the prices and the emission factor above. The defaults are \
             assumptions."
        ),
        match has_joined {
            true => tr!("2. Add a recovery key: wattle recovery key --new FILE"),
            false => tr!(
                "2. Copy {} to each node's data directory. Keep network.key secret.",
                files.join(", ")
            ),
        },
        tr!("3. Give the file `policy` to the regulator before the park starts."),
        tr!("4. Back up the *.pem files. Nobody can be registered without registrar.pem."),
        match has_joined {
            true => tr!("5. Apply the default settings: wattle registrar start"),
            false => tr!("5. Start the nodes, then run: wattle registrar start"),
        },
        tr!("6. Register the main meter and the tenants: wattle registrar import FILE"),
    ]
    .join("\n")
}

/// The signed name and the display name. The genesis allows only ASCII, so any other name becomes
/// the display name; the park ID keeps the origin unique.
fn names(args: &ParkInitArgs, file: &SettingsFile) -> Result<(String, Option<String>), Failure> {
    let name = args.name.as_deref().or(file.name.as_deref());
    let display = args
        .display_name
        .as_deref()
        .or(file.display_name.as_deref());
    let (name, display) = match (name, display) {
        (Some(name), None) if !name.is_ascii() => (None, Some(name)),
        both => both,
    };
    let check = |text: &str| {
        display_name::parse(text).map(str::to_owned).ok_or_else(|| {
            Failure::usage(
                tr!("invalid display name {}", format!("{text:?}")),
                tr!(
                    "use one line of 1 to {} printable characters",
                    display_name::CHARS_MAX
                ),
            )
        })
    };
    Ok((
        name.unwrap_or("park").to_owned(),
        display.map(check).transpose()?,
    ))
}

fn rules_text(rules: &[RuleSet]) -> String {
    let names: Vec<String> = rules.iter().map(|rules| RulesArg::name(*rules)).collect();
    match names.is_empty() {
        true => tr!("base rules only"),
        false => names.join(", "),
    }
}

/// The rule sets that the park begins with, in their order.
fn founding_rules(args: &ParkInitArgs, file: &SettingsFile) -> Result<Vec<RuleSet>, Failure> {
    let given = match (&args.rules[..], &file.rules) {
        ([], None) => return Ok(defaults::founding_rules()),
        ([], Some(filed)) => filed,
        (flags, _) => flags,
    };
    let mut rules: Vec<RuleSet> = given.iter().copied().flatten().collect();
    if !rules.is_empty() && rules.len() < given.len() {
        return Err(Failure::usage(
            tr!("--rules none cannot be combined with other rule sets"),
            tr!("remove either none or the other rule sets"),
        ));
    }
    rules.sort();
    rules.dedup();
    Ok(rules)
}

/// The genesis but for the park's own keys, which are zero here.
fn draft(
    args: &ParkInitArgs,
    file: &SettingsFile,
    (name, mut nodes, rules): (String, Vec<NodeRecord>, &[RuleSet]),
) -> Result<GenesisBody, Failure> {
    nodes.sort_by_key(|node| node.id);
    let text = |flag: &Option<String>, filed: &Option<String>, default: &str| {
        flag.clone()
            .or_else(|| filed.clone())
            .unwrap_or_else(|| default.to_owned())
    };
    let offset = args
        .utc_offset_minutes
        .or(file.utc_offset_minutes)
        .unwrap_or(defaults::UTC_OFFSET_MINUTES);
    if offset % 15 != 0 {
        let what = tr!("invalid UTC offset: expected a multiple of 15 minutes");
        return Err(Failure::new(
            Exit::Usage,
            what,
            tr!("use --utc-offset-minutes 480 for China"),
        ));
    }
    let first_interval = match args.first_interval.or(file.first_interval) {
        Some(moment) => moment.interval(offset)?,
        None => first_interval()?,
    };
    let tariff = tariff(args, file)?;
    let (terms, factor) = (defaults::TERMS, defaults::carbon_factor());
    // By the rules of fairness nobody earns by moving energy between batteries.
    let limit = tariff
        .price_min()
        .filter(|_| !rules.contains(&RuleSet::Fairness));
    let export = limit.map_or(terms.export, |lowest| export_below(terms.export, lowest));
    let export = args.export.or(file.export).unwrap_or(export);
    export_price::check(export, limit, args.allowed)?;
    let unset = PublicKey([0; 32]);
    let milligrams = args.factor_kg_per_kwh.or(file.factor_kg_per_kwh);
    Ok(GenesisBody {
        version: 0,
        name,
        utc_offset_minutes: offset,
        first_interval,
        registrar: unset,
        treasurer: unset,
        regulator: unset,
        nodes,
        terms: ParkTerms {
            feed_in: args.feed_in.or(file.feed_in).unwrap_or(terms.feed_in),
            export,
            wheeling: args.wheeling.or(file.wheeling).unwrap_or(terms.wheeling),
        },
        tariffs: vec![(defaults::TARIFF, tariff)],
        factor: CarbonFactor {
            name: text(&args.factor_name, &file.factor_name, &factor.name),
            year: args.factor_year.or(file.factor_year).unwrap_or(factor.year),
            milligrams_per_kwh: milligrams.unwrap_or(factor.milligrams_per_kwh),
            source: text(&args.factor_source, &file.factor_source, &factor.source),
        },
    })
}

/// Tariff 1. Either flag overrides both settings in the file.
fn tariff(args: &ParkInitArgs, file: &SettingsFile) -> Result<Tariff, Failure> {
    let chosen = match (&args.published, args.retail_flat) {
        (None, None) => (&file.published, file.retail_flat),
        flags => flags,
    };
    Ok(match chosen {
        (None, None) => defaults::tariff().workdays(),
        (Some(name), None) => published::tariff(name, None)?.workdays(),
        (None, Some(flat)) => published::formula_2023(flat)
            .map_err(|error| Failure::of(Exit::Usage, &error, tr!("correct --retail-flat")))?,
        (Some(_), Some(_)) => {
            let what = tr!("the settings file has both published and retail_flat");
            return Err(Failure::usage(what, tr!("remove one of them")));
        }
    })
}

/// The first interval whose gate closes when the park can be up.
fn first_interval() -> Result<DeliveryInterval, Failure> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).ok();
    let now = now
        .and_then(|now| u64::try_from(now.as_millis()).ok())
        .ok_or_else(|| {
            Failure::new(
                Exit::Failure,
                tr!("the system clock is set before 1970"),
                tr!("correct the clock, or specify --first-interval"),
            )
        })?;
    let ready = now + LEAD_MS + DeliveryInterval::GATE_BEFORE_START_MS;
    Ok(DeliveryInterval::containing(Timestamp(ready)).next())
}

/// Signs the draft with keys that are thrown away, since that checks everything else in it.
fn check_draft(
    draft: &GenesisBody,
    rules: &[RuleSet],
    regulator: Option<PublicKey>,
) -> Result<(), Failure> {
    let key = |seed: u8| SigningKey::from_seed(&[seed; 32]);
    let body = GenesisBody {
        registrar: key(1).public(),
        treasurer: key(2).public(),
        regulator: regulator.unwrap_or(key(3).public()),
        ..draft.clone()
    };
    sign(&body, rules, &key(1)).map(|_| ())
}

fn sign(body: &GenesisBody, rules: &[RuleSet], registrar: &SigningKey) -> Result<Genesis, Failure> {
    let moves_in = rules.len() == defaults::RULES.len() && rules.contains(&RuleSet::Leases);
    let billing = moves_in.then(defaults::founding_billing);
    Genesis::sign_with_billing(body, rules, billing.as_ref(), registrar).map_err(|error| {
        let next = tr!("correct the node records or the settings. No park was created");
        let failure = Failure::of(Exit::Usage, &error, &next);
        match error {
            GenesisError::BadRules(_) => failure,
            GenesisError::BadName(_) => failure.with_next(tr!(
                "use a --name such as lingang, and put the full name in --display-name"
            )),
            _ => failure.with_next(next),
        }
    })
}

/// 64 hexadecimal digits: the private network's key.
fn network_key() -> Result<Zeroizing<String>, Failure> {
    let mut key = Zeroizing::new([0; 32]);
    getrandom::fill(&mut *key).map_err(|error| {
        let what = tr!("cannot generate the network key: {}", error);
        Failure::new(
            Exit::Failure,
            what,
            tr!("run the command again with a new --data-dir"),
        )
    })?;
    Ok(Zeroizing::new(format!("{}\n", hex::encode(&*key))))
}
