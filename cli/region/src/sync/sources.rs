//! A park's nodes, mirrors, witnesses and deliveries. Nothing that is read here is trusted.

use super::{Head, Options, Tip};
use crate::Error;
use crate::archive::Files;
use crate::limits::{ATTEMPTS_MAX, DETAIL_COLUMNS_MAX, OVERLOADED_ATTEMPTS_MAX};
use crate::roster::Park;
use crate::status::{SourceReport, SourceState};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tr::tr;
use wattle_client::witness::WitnessClient;
use wattle_client::{Client, ClientError, Credentials, Trust};
use wattle_formats::export::{checkpoint_bytes, tile_bytes};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::SigningKey;
use wattle_formats::log::tiles::truncate;
use wattle_formats::log::{Policy, TilePath};
use wattle_verify::start::path_in_log;
use wattle_words::terminal::shortened;

type Fallible<T> = Result<T, Box<dyn std::error::Error>>;

/// One source, and what is known about it in this run.
pub(super) struct SourceProgress {
    pub(super) name: String,
    pub(super) kind: Kind,
    pub(super) head: Option<Head>,
    pub(super) state: SourceState,
    pub(super) detail: Option<String>,
}

pub(super) enum Kind {
    /// Without a client once it has stopped responding.
    Server(Option<Box<Client>>),
    Delivery {
        path: PathBuf,
        /// Whether it is the most recent file of its roster entry.
        is_latest: bool,
        open: Option<Box<Files>>,
    },
    Witness,
}

/// What is needed to ask a park's sources for their checkpoints.
pub(super) struct Poll<'a> {
    pub(super) options: &'a Options,
    pub(super) key: Option<&'a SigningKey>,
    pub(super) policy: &'a Policy,
    pub(super) origin: &'a str,
    pub(super) genesis: Option<Genesis>,
}

impl Poll<'_> {
    pub(super) fn places(&self, park: &Park) -> Result<Vec<SourceProgress>, Error> {
        let mut places: Vec<SourceProgress> = park
            .exports
            .iter()
            .flat_map(|path| self.deliveries(path))
            .collect();
        // The oldest increment that reaches a file is the one that contains it.
        places.sort_by_key(SourceProgress::size);
        if self.options.offline {
            return Ok(places);
        }
        let ca = park
            .ca
            .as_ref()
            .or(self.options.ca.as_ref())
            .map(|path| Trust::only(path));
        let ca = ca
            .transpose()
            .map_err(|error| Error::Input(error.to_string()))?;
        // Witnesses come first, so that a current node has everything that they have seen.
        for url in &park.witnesses {
            places.push(self.place(url, Kind::Witness, self.witness(url, ca.clone())));
        }
        for (urls, is_node) in [(&park.nodes, true), (&park.mirrors, false)] {
            places.extend(
                urls.iter()
                    .map(|url| match self.server(url, is_node, ca.clone()) {
                        Ok((client, note)) => {
                            self.place(url, Kind::Server(Some(Box::new(client))), Ok(note))
                        }
                        Err(error) => self.place(url, Kind::Server(None), Err(error)),
                    }),
            );
        }
        Ok(places)
    }

    fn witness(&self, url: &str, ca: Option<Trust>) -> Fallible<String> {
        let Options { timeout, proxy, .. } = self.options;
        let client = WitnessClient::new(url, *timeout, &ca.unwrap_or_default(), proxy.as_ref())?;
        Ok(client
            .checkpoint(self.origin)?
            .ok_or_else(|| tr!("the witness has no checkpoint of this park"))?)
    }

    fn server(&self, url: &str, is_node: bool, ca: Option<Trust>) -> Fallible<(Client, String)> {
        let mut client = Client::new(&[url.to_owned()])?
            .with_timeout(self.options.timeout)
            .with_proxy(self.options.proxy.clone())
            .with_trust(ca.clone().unwrap_or_default());
        if is_node {
            let genesis = self.genesis.clone().map_or_else(|| client.discover(), Ok)?;
            client = client.with_trust(ca.unwrap_or_else(|| Trust::of_park(&genesis)));
            // The pinned origin contains the hash of the genesis. Nothing is signed for another.
            if let Some(key) = self.key.filter(|_| genesis.origin() == self.origin) {
                client = client.with_credentials(Credentials {
                    park: genesis.park(),
                    key: key.clone(),
                });
            }
        }
        let is_signed =
            |note: &String| Head::parse(note).is_some_and(|it| it.satisfies(self.policy));
        let mut note = match client.checkpoint() {
            Err(error) if is_overloaded(&error) => with_retries(|| client.checkpoint()),
            first => first,
        }?;
        let lacks_witness = |head: Head| self.policy.evaluate(&head.note).unknown.is_empty();
        if is_node && !is_signed(&note) {
            // An old witnessed checkpoint must not hide a change of voters.
            let same_voters = Head::parse(&note).is_some_and(lacks_witness);
            let witnessed = client.witnessed_checkpoint().ok().filter(is_signed);
            note = witnessed.filter(|_| same_voters).unwrap_or(note);
        }
        Ok((client, note))
    }

    fn deliveries(&self, root: &Path) -> Vec<SourceProgress> {
        let is_export =
            |path: &Path| path.join("checkpoint").exists() || path.join("tile").exists();
        let is_zip = |path: &Path| {
            path.extension()
                .is_some_and(|it| it.eq_ignore_ascii_case("zip"))
        };
        let entries = fs::read_dir(root).into_iter().flatten().flatten();
        let visible =
            entries.filter(|entry| !entry.file_name().as_encoded_bytes().starts_with(b"."));
        let mut paths: Vec<PathBuf> = visible
            .map(|entry| entry.path())
            .filter(|path| is_export(path) || is_zip(path))
            .collect();
        if paths.is_empty() || is_export(root) {
            paths = vec![root.to_owned()];
        }
        paths.sort_by_cached_key(|path| {
            (
                path.metadata().and_then(|it| it.modified()).ok(),
                path.clone(),
            )
        });
        let read = |path: &Path| Ok(String::from_utf8(checkpoint_bytes(&Files::open(path)?)?)?);
        let place = |path: &PathBuf| {
            let kind = Kind::Delivery {
                path: path.clone(),
                is_latest: paths.last() == Some(path),
                open: None,
            };
            self.place(&path.to_string_lossy(), kind, read(path))
        };
        paths.iter().map(place).collect()
    }

    fn place(&self, name: &str, kind: Kind, note: Fallible<String>) -> SourceProgress {
        let parse = |note: String| {
            Head::parse(&note)
                .filter(|head| head.size() > 0)
                .ok_or_else(|| tr!("the checkpoint is malformed").into())
        };
        let head = note.and_then(parse);
        let state = match &head {
            Err(_) => SourceState::Unreachable,
            Ok(head) if head.checkpoint.origin() != self.origin => SourceState::OtherLedger,
            Ok(head) if head.satisfies(self.policy) => SourceState::Signed,
            Ok(_) => SourceState::Unsigned,
        };
        let detail = head.as_ref().err().map(ToString::to_string);
        SourceProgress {
            name: name.to_owned(),
            kind,
            head: head.ok().filter(|_| state != SourceState::OtherLedger),
            state,
            detail,
        }
    }
}

impl SourceProgress {
    pub(super) fn tip(&self) -> Option<Tip> {
        self.head.as_ref().map(Head::tip)
    }

    pub(super) fn size(&self) -> u64 {
        self.head.as_ref().map_or(0, Head::size)
    }

    pub(super) fn has_entries(&self) -> bool {
        !matches!(self.kind, Kind::Witness)
    }

    /// Reads a file, cutting it from a wider one if this source has a longer log.
    pub(super) fn read(&mut self, path: TilePath) -> Option<Vec<u8>> {
        let own = path_in_log(path.kind(), path.index(), self.size()).ok()?;
        let bytes = match &mut self.kind {
            Kind::Witness => return None,
            Kind::Delivery { path, open, .. } => {
                if open.is_none() {
                    *open = Files::open(path).ok().map(Box::new);
                }
                tile_bytes(open.as_deref()?, own).ok()?.1
            }
            Kind::Server(client) => match download(client.as_ref()?, own) {
                Ok(bytes) => bytes,
                Err(error) => {
                    client.take_if(|_| is_transient(&error));
                    self.detail = Some(match &error {
                        ClientError::Problem(problem) if matches!(problem.status, 401 | 403) => {
                            tr!(
                                "the node denied access ({0}); ask the park to register your key with --role regulator",
                                problem.name
                            )
                        }
                        _ => error.to_string(),
                    });
                    return None;
                }
            },
        };
        truncate(bytes, &path)
    }

    pub(super) fn close(&mut self) {
        if let Kind::Delivery { open, .. } = &mut self.kind {
            *open = None;
        }
    }

    pub(super) fn report(&self) -> SourceReport {
        let (size, root) = self.tip().unzip();
        let detail = self
            .detail
            .as_ref()
            .map(|text| shortened(text, DETAIL_COLUMNS_MAX));
        SourceReport {
            place: self.name.clone(),
            state: self.state,
            size,
            root,
            detail,
        }
    }
}

fn download(client: &Client, path: TilePath) -> Result<Vec<u8>, ClientError> {
    let result = with_retries(|| client.tile(&path));
    // A server may delete a partial file once it has the full one.
    result.or_else(|error| {
        match path
            .full()
            .filter(|full| *full != path && !is_transient(&error))
        {
            Some(full) => with_retries(|| client.tile(&full)).map_err(|_| error),
            None => Err(error),
        }
    })
}

/// Repeats a request after a transient failure, with pauses that double.
fn with_retries<T>(request: impl Fn() -> Result<T, ClientError>) -> Result<T, ClientError> {
    let mut attempts = 1;
    let mut pause = Duration::from_millis(500);
    loop {
        match request() {
            Err(error) if is_overloaded(&error) && attempts < OVERLOADED_ATTEMPTS_MAX => {}
            Err(error) if is_transient(&error) && attempts < ATTEMPTS_MAX => {}
            result => return result,
        }
        std::thread::sleep(pause);
        (attempts, pause) = (attempts + 1, 2 * pause);
    }
}

/// Whether a node, mirror or proxy answered with 429 or 5xx.
fn is_overloaded(error: &ClientError) -> bool {
    match error {
        ClientError::Busy { .. } | ClientError::NoQuorum { .. } => true,
        ClientError::Problem(problem) => problem.status >= 500,
        _ => false,
    }
}

fn is_transient(error: &ClientError) -> bool {
    is_overloaded(error) || matches!(error, ClientError::Unreachable { .. })
}
