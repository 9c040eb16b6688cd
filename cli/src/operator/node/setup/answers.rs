//! The questions of `wattle setup`, and the file that keeps their answers and its progress.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::clock::wall_ms;
use wattle_client::roster::{host_and_port, is_own_address, source_toward};
use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_defaults::province::Province;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::NodeId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::Price;
use wattle_state::trading::delegation::day_of;
use wattle_words::{amount, display_name, moment, shown};

use super::args::{Answer, FirstMonth, SetupArgs};
use super::sudo;
use crate::operator::node::args::NodeInitArgs;
use crate::operator::node::join::service::{self, SERVICE_DIR};
use crate::shared::changes::review::warn;
use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

/// The node's directory below the office's, unless it is the service's.
pub(super) const NODE_FOLDER: &str = "node";

/// The usual port of a node's API.
pub(super) const API_PORT: u16 = 8080;
/// How many ports after the usual one are tried.
const PORTS_TRIED: u16 = 100;

/// What a repeated command continues from.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Progress {
    pub(super) park: ParkAnswers,
    /// Whether the packaged service runs the node, in its own directory.
    pub(super) is_service: bool,
    /// Where the node is to listen.
    pub(super) address: Address,
    /// The address that the node's files and the saved login have.
    pub(super) installed: Option<Address>,
    /// Whether a move has changed those files, and the node has not started with them yet.
    #[serde(default)]
    pub(super) is_moving: bool,
    /// Whether the park has its default settings, and a practice park its tenants.
    pub(super) has_defaults: bool,
    /// The key of the office's browser, and the address at which that browser keeps it.
    pub(super) browser: Option<(PublicKey, String)>,
    /// The ID of setup's last invitation for that browser, and the address for which it was made.
    #[serde(default)]
    pub(super) invitation: Option<(String, String)>,
    /// The learners that restores have left behind, with the URLs at which they last answered.
    #[serde(default)]
    pub(super) stranded: BTreeMap<NodeId, String>,
    /// A restore continues the park on a node with a new ID.
    #[serde(default = "first_node")]
    pub(super) node: NodeId,
    pub(super) backup: Option<PathBuf>,
    #[serde(default)]
    pub(super) was_backup_offered: bool,
    #[serde(default)]
    pub(super) was_recovery_key_offered: bool,
    /// Where the ledger of a restore ends, until setup has tried to finish that restore.
    pub(super) restored_until_ms: Option<Timestamp>,
    /// Whether tenants' phones know the park by an address that it no longer has.
    #[serde(default)]
    pub(super) needs_invitations: bool,
    /// Whether the keys of a forgotten passphrase are set aside, and not all replaced yet.
    #[serde(default)]
    pub(super) is_replacing_keys: bool,
}

fn first_node() -> NodeId {
    NodeId(1)
}

/// The answers that cannot change once the park exists.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct ParkAnswers {
    pub(super) name: String,
    pub(super) province: String,
    pub(super) feed_in: Option<Price>,
    /// A practice park has none, and starts yesterday.
    pub(super) first_month: Option<FirstMonth>,
    /// Without it, the first billing sheet decides.
    #[serde(default)]
    pub(super) reading_day: Option<u8>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Address {
    /// How other computers reach this one. Without it, the node listens only on loopback.
    pub(super) host: Option<String>,
    /// Whether the user gave the host. Otherwise it follows the computer's address.
    is_stated: bool,
    api_port: u16,
    p2p_port: u16,
}

impl Progress {
    pub(super) fn new(park: ParkAnswers, address: Address) -> Progress {
        Progress {
            park,
            is_service: false,
            address,
            installed: None,
            is_moving: false,
            has_defaults: false,
            browser: None,
            invitation: None,
            stranded: BTreeMap::new(),
            node: first_node(),
            backup: None,
            was_backup_offered: false,
            was_recovery_key_offered: false,
            restored_until_ms: None,
            needs_invitations: false,
            is_replacing_keys: false,
        }
    }

    pub(super) fn read(office: &Path) -> Result<Option<Progress>, Failure> {
        folder::read_checked_json(&office.join(SETUP_FILE))
    }

    pub(super) fn save(&self, office: &Path) -> Result<(), Failure> {
        folder::create(office)?;
        folder::write_checked_json(&office.join(SETUP_FILE), self)
    }

    /// The saved answers with the flags applied, or else new ones.
    pub(super) fn gather(args: &SetupArgs, settings: &Settings) -> Result<Progress, Failure> {
        let office = settings.data_dir()?;
        let mut progress = match Progress::read(office)? {
            Some(saved) => saved.with_flags(args, settings)?,
            None => {
                check_unused(office)?;
                let park = ParkAnswers::ask(args, None, settings)?;
                let address = Address::ask(args, None, settings)?;
                address.check_ports([].into_iter())?;
                Progress::new(park, address)
            }
        };
        progress.is_service |= args.service && sudo::moves_node(office);
        Ok(progress)
    }

    fn with_flags(mut self, args: &SetupArgs, settings: &Settings) -> Result<Progress, Failure> {
        let office = settings.data_dir()?;
        if !office.join(GENESIS_FILE).exists() {
            self.park = ParkAnswers::ask(args, Some(&self.park), settings)?;
        } else if self.park.differs_from(args) {
            let what = tr!(
                "{0} already holds the park {1}, which has other settings",
                shown::path(office),
                self.park.name
            );
            let next = tr!("start that park with wattle setup alone, or choose another --data-dir");
            return Err(Failure::usage(what, next));
        }

        let address = Address::ask(args, Some(&self.address), settings)?;
        address.check_ports([&self.address].into_iter().chain(&self.installed))?;
        self.address = address;
        Ok(self)
    }

    /// The address at which the node can start with its files as they are.
    pub(super) fn ready_address(&self) -> Option<&Address> {
        self.installed.as_ref().filter(|_| !self.is_moving)
    }

    pub(super) fn node_directory(&self, office: &Path) -> PathBuf {
        if self.is_service {
            SERVICE_DIR.into()
        } else {
            office.join(NODE_FOLDER)
        }
    }
}

/// A directory with another park's or a tenant's files is left alone.
fn check_unused(office: &Path) -> Result<(), Failure> {
    let names = [GENESIS_FILE, REGISTRAR_KEY, NODE_FOLDER];
    if names.iter().all(|it| !office.join(it).exists()) {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Failure,
        tr!(
            "{} belongs to a park that wattle setup did not make",
            shown::path(office)
        ),
        tr!("choose another --data-dir, or restore that park: wattle setup --restore DIR"),
    ))
}

impl ParkAnswers {
    fn ask(
        args: &SetupArgs,
        saved: Option<&ParkAnswers>,
        settings: &Settings,
    ) -> Result<ParkAnswers, Failure> {
        let was_practice = saved.is_some_and(ParkAnswers::is_practice);
        let is_practice = args.practice || was_practice && args.start.is_none();

        let name = args.name.as_deref().map(name).transpose();
        let name = name.map_err(|what| Failure::usage(what, tr!("correct --name")))?;
        let name = name
            .or(saved.map(|it| it.name.clone()))
            .or(is_practice.then(|| "practice".to_owned()))
            .or_else(|| question::until_valid(settings, &tr!("The park's name:"), self::name))
            .ok_or_else(|| missing("--name"))?;

        let default = is_practice.then(|| wattle_defaults::park::tariff().province());
        let known = saved.map(|it| it.province.as_str()).or(default);
        let prompt = tr!("Its province, such as Shandong:");
        let province = (args.province)
            .or(known.and_then(|it| Province::named(it).ok()))
            .or_else(|| question::until_valid(settings, &prompt, self::province))
            .ok_or_else(|| missing("--province"))?;

        let mut feed_in = args.feed_in.or(saved.and_then(|it| it.feed_in));
        if feed_in.or(province.coal_price).is_none() {
            let prompt = tr!("What the utility pays for solar energy, in CNY/kWh:");
            let typed = question::until_valid(settings, &prompt, amount::price);
            feed_in = Some(typed.ok_or_else(|| missing("--feed-in"))?);
        }

        let first_month = match args.start.or(saved.and_then(|it| it.first_month)) {
            _ if is_practice => None,
            Some(known) => Some(known),
            None => Some(ask_first_month(settings).ok_or_else(|| missing("--start"))?),
        };
        let reading_day = args.reading_day.or_else(|| match saved {
            None if !is_practice => ask_reading_day(settings),
            saved => saved?.reading_day,
        });
        Ok(ParkAnswers {
            name,
            province: province.name.clone(),
            feed_in,
            first_month,
            reading_day,
        })
    }

    /// For a backup without setup's answers. They have no further effect once the park exists.
    pub(super) fn assumed(args: &SetupArgs, signed_name: &str, settings: &Settings) -> ParkAnswers {
        let name = args.name.as_deref().and_then(|it| name(it).ok());
        let ask = || question::until_valid(settings, &tr!("The park's name:"), self::name);
        ParkAnswers {
            name: name.or_else(ask).unwrap_or_else(|| signed_name.to_owned()),
            province: args.province.map(|it| it.name.clone()).unwrap_or_default(),
            feed_in: args.feed_in,
            first_month: args.start.or(Some(FirstMonth::ThisMonth)),
            reading_day: args.reading_day,
        }
    }

    fn differs_from(&self, args: &SetupArgs) -> bool {
        let name = args.name.as_deref().map(display_name::parse);
        name.is_some_and(|it| it != Some(&self.name))
            || args.province.is_some_and(|it| it.name != self.province)
            || args.feed_in.is_some_and(|it| Some(it) != self.feed_in)
            || args.start.is_some_and(|it| Some(it) != self.first_month)
            || args
                .reading_day
                .is_some_and(|day| Some(day) != self.reading_day)
            || args.practice && !self.is_practice()
    }

    pub(super) fn is_practice(&self) -> bool {
        self.first_month.is_none()
    }

    /// The first interval of a park that is created now.
    pub(super) fn first_interval(&self) -> DeliveryInterval {
        let midnight = day_of(now(), UTC_OFFSET_MINUTES);
        let month = self.first_month.map(month);
        let period = month.and_then(|it| moment::of_month(it, UTC_OFFSET_MINUTES));
        period.map_or(midnight.minus(DeliveryInterval::PER_DAY), |it| it.0)
    }
}

fn name(typed: &str) -> Result<String, String> {
    let name = display_name::parse(typed).map(str::to_owned);
    name.ok_or_else(|| {
        tr!(
            "use one line of 1 to {} printable characters",
            display_name::CHARS_MAX
        )
    })
}

fn province(typed: &str) -> Result<&'static Province, String> {
    Province::named(typed).map_err(|_| tr!("Type the province's name, and not the city's."))
}

fn missing(flag: &str) -> Failure {
    Failure::usage(
        tr!("{} is missing", flag),
        tr!("add it, or run the command in a terminal"),
    )
}

fn now() -> DeliveryInterval {
    DeliveryInterval::containing(Timestamp(wall_ms()))
}

fn month(first: FirstMonth) -> LocalMonth {
    let current = LocalMonth::of(now(), UTC_OFFSET_MINUTES);
    LocalMonth(current.0 - u32::from(first == FirstMonth::LastMonth))
}

fn ask_first_month(settings: &Settings) -> Option<FirstMonth> {
    let choices = [FirstMonth::LastMonth, FirstMonth::ThisMonth];
    let choices = choices.map(|it| (month(it).to_string(), it));
    let prompt = tr!(
        "Bill from last month, {0} (1), or from this month, {1} (2)?",
        choices[0].0,
        choices[1].0
    );
    question::until_valid(settings, &prompt, |it| question::numbered(it, &choices))
}

fn ask_reading_day(settings: &Settings) -> Option<u8> {
    let prompt = tr!("On which day of the month are the meters read (Enter for its end)?");
    let parse = |typed: &str| match amount::plain(typed).trim_end_matches(['日', '号']).parse() {
        Ok(day @ 1..=28) => Ok(Some(day)),
        Ok(29..=31) => Ok(Some(1)),
        _ if typed.is_empty() => Ok(None),
        _ => Err(tr!("Type a number from 1 to {}.", 31)),
    };
    question::until_valid(settings, &prompt, parse).flatten()
}

impl Address {
    pub(super) fn ask(
        args: &SetupArgs,
        saved: Option<&Address>,
        settings: &Settings,
    ) -> Result<Address, Failure> {
        let prompt = tr!("May phones and other computers connect?");
        let is_open = (args.other_computers.map(|it| it == Answer::Yes))
            .or(args.host_name.as_ref().map(|_| true))
            .or(saved.map(|it| it.host.is_some()))
            .or(args.practice.then_some(false))
            .or_else(|| question::ask_yes_no(settings, &prompt))
            .unwrap_or(false);

        let earlier = saved.and_then(|it| it.host.clone());
        let was_stated = saved.is_some_and(|it| it.is_stated);
        let stated = (args.host_name.clone()).or(earlier.clone().filter(|_| was_stated));
        let host = is_open.then(|| {
            let host = stated.clone().or_else(|| find_host(earlier, settings));
            host.ok_or_else(|| {
                let what = tr!("this computer's network address is unknown");
                Failure::usage(what, tr!("specify {}", "--host-name"))
            })
        });

        let api_port = args.api_port.or(saved.map(|it| it.api_port));
        let p2p_port = args.p2p_port.or(saved.map(|it| it.p2p_port));
        Ok(Address {
            host: host.transpose()?,
            is_stated: is_open && stated.is_some(),
            api_port: api_port.unwrap_or_else(|| free_port(API_PORT)),
            p2p_port: p2p_port.unwrap_or_else(|| free_port(9080)),
        })
    }

    /// Fails if a port is in use, before anything is stopped or saved. The park's own node may hold
    /// those of its `earlier` addresses.
    fn check_ports<'a>(&self, earlier: impl Iterator<Item = &'a Address>) -> Result<(), Failure> {
        if self.api_port == self.p2p_port {
            let what = tr!("the API and the peers cannot share port {}", self.api_port);
            return Err(Failure::usage(
                what,
                tr!("choose another --api-port or --p2p-port"),
            ));
        }

        let own = Vec::from_iter(earlier.flat_map(|address| [address.api_port, address.p2p_port]));
        let node = self.node(first_node());
        let mut listeners = Vec::new();
        for (address, flag) in [
            (node.api_listen, "--api-port"),
            (node.p2p_listen, "--p2p-port"),
        ] {
            if !own.contains(&address.port()) {
                listeners.push(service::listen(address, flag)?);
            }
        }
        Ok(())
    }

    /// What another computer can keep of it. An IP address stays only if that computer has it.
    pub(super) fn inherited(&self) -> Address {
        let is_name = self.host.iter().any(|it| it.parse::<IpAddr>().is_err());
        Address {
            is_stated: self.is_stated && is_name,
            ..self.clone()
        }
    }

    /// The same ports on loopback, which need no certificate.
    pub(super) fn closed(&self) -> Address {
        Address {
            host: None,
            is_stated: false,
            ..self.clone()
        }
    }

    /// The address of the pages. Browsers trust plain HTTP on loopback, so it needs no certificate.
    pub(super) fn url(&self) -> String {
        match &self.host {
            Some(host) => format!("https://{}", host_and_port(host, self.api_port)),
            None => format!("http://{}:{}", Ipv4Addr::LOCALHOST, self.api_port),
        }
    }

    /// That address, followed by one that works whatever happens to the network.
    pub(super) fn urls(&self) -> Vec<String> {
        let local = format!("https://{}:{}", Ipv4Addr::LOCALHOST, self.api_port);
        let local = self.host.as_ref().map(|_| local);
        [self.url()].into_iter().chain(local).collect()
    }

    /// The API's and the peer network's address, as other nodes dial them.
    pub(super) fn published(&self) -> Option<[String; 2]> {
        let host = self.host.as_ref()?;
        Some([self.api_port, self.p2p_port].map(|port| host_and_port(host, port)))
    }

    pub(super) fn node(&self, id: NodeId) -> NodeInitArgs {
        let listen = IpAddr::V4(match self.host {
            Some(_) => Ipv4Addr::UNSPECIFIED,
            None => Ipv4Addr::LOCALHOST,
        });
        NodeInitArgs {
            id: id.0,
            building: 1,
            api_listen: SocketAddr::new(listen, self.api_port),
            p2p_listen: SocketAddr::new(listen, self.p2p_port),
            api_names: Vec::from_iter(self.host.clone()),
            join: false,
            peers: Vec::new(),
        }
    }
}

/// The earlier address stays while the computer has it, because a VPN takes the default route.
fn find_host(earlier: Option<String>, settings: &Settings) -> Option<String> {
    if let Some(kept) = earlier.clone().filter(|host| is_own(host)) {
        return Some(kept);
    }

    match routed_address() {
        Some(IpAddr::V4(routed)) if routed.is_private() => Some(routed.to_string()),
        Some(routed) => Some(question_host(routed, settings)),
        None => earlier.or_else(|| {
            let prompt = tr!("This computer's IP address in the park's network:");
            question::until_valid(settings, &prompt, own_host)
        }),
    }
}

/// An address that is not private is probably that of a proxy's or a VPN's tunnel.
fn question_host(routed: IpAddr, settings: &Settings) -> String {
    let doubt = tr!(
        "{} is not a private address, so it may belong to a VPN or a proxy that phones cannot reach",
        routed
    );
    if !question::is_possible(settings) {
        let next = tr!("to use another address, run: wattle setup --host-name ADDRESS");
        warn(&tr!("{0}; {1}", doubt, next));
        return routed.to_string();
    }

    warn(&doubt);
    let prompt = tr!(
        "This computer's IP address in the park's network (Enter for {}):",
        routed
    );
    let parse = |typed: &str| {
        if typed.is_empty() {
            return Ok(routed.to_string());
        }
        own_host(typed)
    };
    question::until_valid(settings, &prompt, parse).unwrap_or_else(|| routed.to_string())
}

fn is_own(host: &str) -> bool {
    host.parse().is_ok_and(is_own_address)
}

fn own_host(typed: &str) -> Result<String, String> {
    let own = is_own(typed).then(|| typed.to_owned());
    own.ok_or_else(|| tr!("This computer does not have that address."))
}

/// This computer's address on its default route.
fn routed_address() -> Option<IpAddr> {
    const DOCUMENTATION_ADDRESS: (Ipv4Addr, u16) = (Ipv4Addr::new(192, 0, 2, 1), 9);

    source_toward(DOCUMENTATION_ADDRESS.into())
}

fn free_port(usual: u16) -> u16 {
    let is_free = |port: &u16| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_ok();
    (usual..usual + PORTS_TRIED).find(is_free).unwrap_or(usual)
}
