//! `wattle park init`: a park's keys, its genesis and the regulator's policy.

mod locality;
mod settings_file;
mod summary;

use std::time::{SystemTime, UNIX_EPOCH};

use tr::tr;
use wattle_client::api::RegisteredNode;
use wattle_defaults::park as defaults;
use wattle_defaults::province::Province;
use wattle_formats::genesis::{Genesis, GenesisBody, GenesisError};
use wattle_formats::hex;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{CarbonFactor, NodeId, RuleSet};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::BuildingId;
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_office::plan::prices::{export_below, review_new_park};
use wattle_words::display_name;
use zeroize::Zeroizing;

use super::args::ParkInitArgs;
use crate::shared::changes::export_price;
use crate::shared::client::park::{REGISTRAR_KEY, REGULATOR_KEY, TREASURER_KEY};
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, published, secret};
use crate::shared::machines::authority::request::Request;
use crate::shared::machines::authority::{self, Authority, NODE_DAYS, NewCertificate};
use crate::shared::machines::enrollment::office::{Delivery, Office, Vacancies};
use crate::shared::machines::node_file::NodeFile;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use locality::Locality;
use settings_file::SettingsFile;
use summary::print;

const POLICY_FILE: &str = "policy";

/// Keeps the tokens and the confirmed machines until the park runs.
const SESSION_FILE: &str = "founding.json";

const NETWORK_KEY_FILE: &str = "network.key";

const SHARED_FILES: [&str; 4] = [
    NETWORK_KEY_FILE,
    GENESIS_FILE,
    POLICY_FILE,
    display_name::FILE,
];

/// Time between the founding and the first gate, in which nodes start and tenants are registered.
const LEAD_MS: u64 = 15 * 60_000;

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
    let founding = Founding {
        args,
        file: &file,
        settings,
    };
    let machines = args.machines.zip(args.listen);
    let (genesis, certified) = if let Some((count, listen)) = machines {
        let vacancies = Vacancies {
            file: SESSION_FILE,
            listen,
            nodes: 1..=count,
            registered: Vec::new(),
            entries: 0,
            join_flags: String::new(),
        };
        with_machines(vacancies, &founding, output)?
    } else {
        with_node_files(&founding, output)?
    };

    let display_name = names(args, &file)?.1;
    let has_joined = machines.is_some();
    print(
        &genesis,
        display_name,
        certified,
        folder,
        has_joined,
        output,
    )
}

fn with_node_files(
    founding: &Founding<'_>,
    output: &mut Output<'_>,
) -> Result<(Genesis, Vec<NewCertificate>), Failure> {
    let folder = founding.settings.data_dir()?;
    let records = founding.args.nodes.iter().map(|path| NodeFile::read(path));
    let records = records.collect::<Result<Vec<NodeFile>, _>>()?;
    let requests = records.iter().map(NodeFile::request);
    let requests = requests.collect::<Result<Vec<Option<Request>>, _>>()?;
    let nodes = Vec::from_iter(records.iter().map(|file| file.node.record()));
    let passphrase = founding.review(nodes.clone(), output)?;
    let (genesis, authority) = founding.create(nodes, passphrase.as_ref().map(|it| it.as_str()))?;
    let certified = requests
        .iter()
        .flatten()
        .map(|request| authority.certify(request, NODE_DAYS, folder));
    let certified = certified.collect::<Result<Vec<NewCertificate>, _>>()?;
    Ok((genesis, certified))
}

/// Founds the park on machines that join with tokens, or continues doing so.
fn with_machines(
    vacancies: Vacancies,
    founding: &Founding<'_>,
    output: &mut Output<'_>,
) -> Result<(Genesis, Vec<NewCertificate>), Failure> {
    let settings = founding.settings;
    let folder = founding.settings.data_dir()?;
    if !folder.join(SESSION_FILE).exists() {
        folder::must_be_new(folder, &new_files())?;
    }
    let (office, genesis, authority);
    if folder.join(GENESIS_FILE).exists() {
        (genesis, authority) = (
            read_genesis(&folder.join(GENESIS_FILE))?,
            Authority::load_or_create(settings)?,
        );
        let nodes = 1..=genesis.body().nodes.len() as u64;
        let registered = genesis
            .body()
            .nodes
            .iter()
            .map(RegisteredNode::of)
            .collect();
        office = Office::gather(
            Vacancies {
                nodes,
                registered,
                ..vacancies
            },
            settings,
        )?;
    } else {
        // Ask all questions first, before the operator leaves to set up the machines.
        let passphrase = founding.review(vec![placeholder_node()], output)?;
        office = Office::gather(vacancies, settings)?;
        // Keys that an interrupted run made have signed nothing that left this computer.
        for name in new_files().iter().filter(|_| !office.was_delivered) {
            folder::remove(&folder.join(name))?;
        }
        let nodes = office
            .applications
            .iter()
            .map(|it| it.record.node.record())
            .collect();
        (genesis, authority) = founding.create(nodes, passphrase.as_ref().map(|it| it.as_str()))?;
    }
    Ok((genesis, office.admit(Delivery::default(), &authority)?))
}

fn new_files() -> Vec<&'static str> {
    [
        &[REGISTRAR_KEY, TREASURER_KEY, REGULATOR_KEY][..],
        &authority::FILES,
        &SHARED_FILES,
    ]
    .concat()
}

/// Stands in for the machines while the other settings are checked.
fn placeholder_node() -> NodeRecord {
    let [transport, log, cosigner, batch, receipt] =
        [4, 5, 6, 7, 8].map(|seed| SigningKey::from_seed(&[seed; 32]).public());
    NodeRecord {
        id: NodeId(1),
        building: BuildingId(1),
        transport,
        log,
        cosigner,
        batch,
        receipt,
    }
}

/// The settings of a new park.
struct Founding<'a> {
    args: &'a ParkInitArgs,
    file: &'a SettingsFile,
    settings: &'a Settings,
}

impl Founding<'_> {
    /// The checked genesis without the office's keys, and its rules.
    fn draft(&self, nodes: Vec<NodeRecord>) -> Result<(GenesisBody, Vec<RuleSet>), Failure> {
        let args = self.args;
        let file = self.file;
        let name = names(args, file)?.0;
        let mut rules = founding_rules(args, file)?;
        let draft = draft(args, file, name, nodes, &rules)?;
        let first = draft.first_interval;
        let offset = draft.utc_offset_minutes;
        let is_past_month = first == first.minus(1).last_of_month(offset).next()
            && first_interval().is_ok_and(|earliest| first < earliest);
        if args.move_in || (is_past_month && args.rules.is_empty() && file.rules.is_none()) {
            rules = defaults::RULES.to_vec();
            rules.sort();
        }
        check_draft(&draft, &rules, args.regulator_key.or(file.regulator_key))?;
        Ok((draft, rules))
    }

    /// Asks about doubtful settings, and for the passphrase, before anything is made.
    fn review(
        &self,
        nodes: Vec<NodeRecord>,
        output: &mut Output<'_>,
    ) -> Result<Option<Zeroizing<String>>, Failure> {
        let draft = self.draft(nodes)?.0;
        Locality::of(self.args, self.file)?.describe(&draft);
        let doubts = review_new_park(&draft, &defaults::TERMS, &defaults::tariff().workdays());
        self.args.yes.confirm(&doubts, Some(self.settings))?;
        output.doubts.extend(doubts);
        secret::new_passphrase(self.settings, self.args.no_passphrase)
    }

    fn create(
        &self,
        nodes: Vec<NodeRecord>,
        passphrase: Option<&str>,
    ) -> Result<(Genesis, Authority), Failure> {
        let folder = self.settings.data_dir()?;
        let (draft, rules) = self.draft(nodes)?;
        folder::create(folder)?;
        folder::must_be_new(folder, &new_files())?;
        let make = |name: &str| secret::generate(&folder.join(name), passphrase);
        let registrar = make(REGISTRAR_KEY)?;
        let body = GenesisBody {
            registrar: registrar.public(),
            treasurer: make(TREASURER_KEY)?.public(),
            regulator: match self.args.regulator_key.or(self.file.regulator_key) {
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
        folder::write_new(
            &folder.join(POLICY_FILE),
            genesis.policy().to_string().as_bytes(),
            false,
        )?;
        let authority = Authority::found(folder, &genesis, &registrar, passphrase)?;
        if let Some(name) = names(self.args, self.file)?.1 {
            folder::write_new(
                &folder.join(display_name::FILE),
                format!("{name}\n").as_bytes(),
                false,
            )?;
        }
        // The genesis is written last and atomically, so its presence implies that the other files
        // exist.
        let staged = folder.join("genesis.new");
        folder::remove(&staged)?;
        folder::write_new(&staged, genesis.signed(), false)?;
        folder::rename(&staged, &folder.join(GENESIS_FILE))?;
        Ok((genesis, authority))
    }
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

/// The genesis body, with zeros in place of the administrative keys.
fn draft(
    args: &ParkInitArgs,
    file: &SettingsFile,
    name: String,
    mut nodes: Vec<NodeRecord>,
    rules: &[RuleSet],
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
        return Err(Failure::usage(
            what,
            tr!("use --utc-offset-minutes 480 for China"),
        ));
    }
    let first_interval = match args.first_interval.or(file.first_interval) {
        Some(moment) => moment.interval(offset)?,
        None => first_interval()?,
    };
    let locality = Locality::of(args, file)?;
    let tariff = tariff(args, file, locality.province)?;
    let factor = locality.factor();
    let feed_in = args.feed_in.or(file.feed_in).unwrap_or(locality.feed_in()?);
    let terms = ParkTerms {
        feed_in,
        export: defaults::TERMS.export.min(feed_in),
        ..defaults::TERMS
    };
    // Under the fairness rules, cycling energy between batteries earns nothing, so no limit
    // applies.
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
            feed_in,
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

/// Tariff 1. The flag overrides the setting in the file.
fn tariff(
    args: &ParkInitArgs,
    file: &SettingsFile,
    province: Option<&Province>,
) -> Result<Tariff, Failure> {
    Ok(match args.published.as_ref().or(file.published.as_ref()) {
        Some(name) => published::tariff(name, None)?.workdays(),
        None => province
            .and_then(Province::founding_tariff)
            .unwrap_or_else(|| defaults::tariff().workdays()),
    })
}

/// The first interval whose gate closes at least `LEAD_MS` from now.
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

/// Validates the draft by signing it with throwaway keys.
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
    Genesis::sign(body, rules, billing.as_ref(), registrar).map_err(|error| {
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
