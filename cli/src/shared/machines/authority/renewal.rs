//! Renews the certificates of running nodes, also for new addresses.

use std::collections::BTreeSet;
use std::path::Path;

use tr::tr;
use wattle_client::Credentials;
use wattle_client::api::NodeAddress;
use wattle_client::roster::{Roster, host};
use wattle_client::trust::Trust;
use wattle_formats::registration::NodeId;
use wattle_words::text::printable;

use super::issued::IssuedCertificate;
use super::{Authority, NewCertificate, Request, certificate_file};
use crate::shared::client::addresses::{self, probe};
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// Copies of the latest certificates, because the originals may be moved to their nodes.
const ISSUED_FOLDER: &str = "issued";

/// The nodes that get a certificate.
pub(crate) struct Renewal<'a> {
    settings: &'a Settings,
    roster: Roster,
    targets: Vec<Target>,
    /// Whether a node must accept a certificate that is not yet valid by its clock.
    pub(crate) ignores_clock: bool,
}

struct Target {
    node: NodeId,
    api: String,
    /// Whether the registrar typed this address. An address that a node merely reports is never
    /// added to a certificate.
    is_typed: bool,
}

impl<'a> Renewal<'a> {
    /// Selects the nodes with `typed` addresses, and with `all` every other member too.
    pub(crate) fn new(
        typed: &[(u64, String)],
        all: bool,
        settings: &'a Settings,
    ) -> Result<Self, Failure> {
        let roster = members(settings)?;
        let mut targets = Vec::from_iter(typed.iter().map(|(id, api)| Target {
            node: NodeId(*id),
            api: api.clone(),
            is_typed: true,
        }));
        let others = roster
            .apis()
            .filter(|(node, _)| all && typed.iter().all(|(id, _)| *id != node.0));
        targets.extend(others.map(|(node, api)| Target {
            node,
            api: api.to_owned(),
            is_typed: false,
        }));
        let listed = all
            .then(|| settings.client().ok()?.addresses().ok())
            .flatten()
            .unwrap_or_default();
        if targets.is_empty()
            || listed
                .nodes
                .iter()
                .any(|it| targets.iter().all(|own| own.node != it.node))
        {
            return Err(Failure::usage(
                tr!("the address of a node is unknown"),
                tr!("name each node: wattle node certificate --address ID=HOST:PORT"),
            ));
        }
        Ok(Renewal {
            settings,
            roster,
            targets,
            ignores_clock: false,
        })
    }

    /// Selects the running members whose certificate is due, if there are any.
    pub(super) fn of_served(
        is_due: impl Fn(&IssuedCertificate) -> bool,
        settings: &'a Settings,
    ) -> Option<Self> {
        let roster = members(settings).ok()?;
        let served =
            |api| IssuedCertificate::of_der(&probe(api, settings)?.served_certificate().ok()?);
        let due = roster
            .apis()
            .filter(|(_, api)| served(*api).is_some_and(|it| is_due(&it)));
        let targets = Vec::from_iter(due.map(|(node, api)| Target {
            node,
            api: api.to_owned(),
            is_typed: false,
        }));
        (!targets.is_empty()).then_some(Renewal {
            settings,
            roster,
            targets,
            ignores_clock: false,
        })
    }

    /// Installs a certificate on every reachable node, and then returns the first failure, if any.
    pub(crate) fn install(
        mut self,
        authority: &Authority,
        days: u16,
        registrar: &Credentials,
    ) -> Result<Vec<NewCertificate>, Failure> {
        let mut results = Vec::new();
        let mut moved = Vec::new();
        for target in &self.targets {
            let result = self.serve(target, authority, days, registrar);
            if result.is_ok() && target.is_typed {
                moved.push(NodeAddress::new(
                    target.node,
                    Some(target.api.clone()),
                    None,
                ));
            }
            results.push(result.map_err(|it| it.with_subject(&tr!("node {}", target.node))));
        }
        moved.iter().for_each(|it| self.roster.insert(it));
        if !moved.is_empty() {
            addresses::save(&self.roster, self.settings)?;
            addresses::announce(&moved, registrar, self.settings)?;
        }
        results.into_iter().collect()
    }

    fn serve(
        &self,
        target: &Target,
        authority: &Authority,
        days: u16,
        registrar: &Credentials,
    ) -> Result<NewCertificate, Failure> {
        let data = self.settings.data_dir()?;
        let urls = [format!("https://{}", target.api)];
        let trusted = || self.settings.client_of(&urls);
        let served = || IssuedCertificate::of_der(&trusted().ok()?.served_certificate().ok()?);
        // A copy of this directory on another computer may have added a name since.
        let kept = latest(&certificate_file(target.node), data, data);
        let earlier = served().into_iter().chain(kept).max_by_key(|it| it.from_s);
        let mut earlier = earlier.ok_or_else(|| {
            Failure::usage(
                tr!("{} has no earlier certificate of this node", data.display()),
                tr!("start the node, or let it join again: wattle node register --listen ADDRESS"),
            )
        })?;
        let host = host(&target.api).to_owned();
        if target.is_typed && !earlier.names.contains(&host) {
            earlier.names.push(host);
        }
        let certified = issue(
            authority,
            &Request::renewing(target.node, earlier)?,
            days,
            data,
        )?;
        // The old certificate may not name this address. The new one is public, and the request's
        // signature covers its hash, so an impostor gains nothing.
        let client = self
            .settings
            .connect(&urls)?
            .with_trust(Trust::unverified())
            .with_credentials(registrar.clone());
        let pem = folder::read(&certified.file)?;
        if self.ignores_clock {
            client.install_certificate_ignoring_clock(&pem)?;
        } else {
            client.install_certificate(&pem)?;
        }

        let client = trusted()?.with_credentials(registrar.clone());
        let tenants = client.registry()?.participants;
        if self.roster.apis().all(|(_, api)| api != target.api) {
            let phones = client.fault_details().unwrap_or_default().phones;
            let names = BTreeSet::from_iter(
                tenants
                    .iter()
                    .filter(|it| phones.contains(&it.id))
                    .map(|it| printable(&it.name)),
            );
            if !names.is_empty() {
                let text = tr!(
                    "These tenants' phones used the old address of node {0}, and need new \
                     invitations (wattle invite NAME): {1}",
                    target.node,
                    Vec::from_iter(names).join(", ")
                );
                inform!("{text}");
            }
        }
        Ok(certified)
    }
}

/// The members' addresses, including those in `--url` whose certificate has expired. Such a node
/// cannot prove its ID, but a wrong one only gets it a certificate for a key that it lacks.
fn members(settings: &Settings) -> Result<Roster, Failure> {
    let mut roster = addresses::roster(settings)?;
    let urls = settings.urls().unwrap_or_default().iter();
    for api in urls.filter_map(|url| url.trim_end_matches('/').strip_prefix("https://")) {
        if roster.apis().all(|(_, known)| known != api)
            && let Some(status) = probe(api, settings).and_then(|it| it.status().ok())
            && roster.apis().all(|(id, _)| id != status.node)
            && latest(
                &certificate_file(status.node),
                settings.data_dir()?,
                settings.data_dir()?,
            )
            .is_some_and(|it| it.names.iter().any(|name| name == host(api)))
        {
            roster.insert(&NodeAddress::new(status.node, Some(api.to_owned()), None));
        }
    }
    Ok(roster)
}

/// Issues a certificate, and keeps a copy for the next renewal.
pub(crate) fn issue(
    authority: &Authority,
    request: &Request,
    days: u16,
    data_dir: &Path,
) -> Result<NewCertificate, Failure> {
    let certified = authority.certify(request, days, data_dir)?;
    folder::create(&data_dir.join(ISSUED_FOLDER))?;
    let copy = data_dir
        .join(ISSUED_FOLDER)
        .join(certificate_file(certified.node));
    std::fs::copy(&certified.file, &copy).map_err(|error| Failure::file("write", &copy, &error))?;
    Ok(certified)
}

/// The latest certificate of this name beside a request or in the data directory.
pub(crate) fn latest(name: &str, beside: &Path, data_dir: &Path) -> Option<IssuedCertificate> {
    let places = [beside, &data_dir.join(ISSUED_FOLDER), data_dir];
    let issued = places
        .iter()
        .filter_map(|it| IssuedCertificate::read(&it.join(name)));
    issued.max_by_key(|issued| issued.from_s)
}
