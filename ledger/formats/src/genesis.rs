//! The genesis, leaf 0: a park's initial configuration.
//!
//! The genesis is signed by the registrar's key with park id zero. Its leaf hash is the *park id*,
//! which every later signature covers, and the log's origin ends in its hex.

use crate::billing::MonthCloseTerms;
use crate::codec::{self, CodecError};
use crate::entry::Entry;
use crate::event::Action;
use crate::hash::Hash;
use crate::keys::{KeyError, PublicKey, Signature, SigningKey};
use crate::limits::{NAME_BYTES_MAX, VOTERS_MAX};
use crate::log::policy::Policy;
use crate::log::tree::leaf_hash;
use crate::nodes::{NodeRecord, seal_quorum};
use crate::registration::{CarbonFactor, NodeId, Participant, RuleSet, TariffId, is_name};
use bincode::{Decode, Encode};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::invoice::MonthPrices;
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_ordered::Set;

/// Prefix of the signed message; the park id that follows it is 32 zero bytes.
pub const GENESIS_DOMAIN: &[u8] = b"wattle/genesis/v0\n";

/// What the registrar signs to found a park.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct GenesisBody {
    /// Version of the format: 0, 1 where rule sets follow the body ([`Genesis::rules`]), or 2 where
    /// [`FoundingBilling`] follows those.
    /// [`Genesis::sign`] sets it.
    pub version: u8,
    /// The park's name: 1 to 40 of `a-z`, `0-9` and `-`. It is part of the log's origin.
    pub name: String,
    /// The park's local clock, in minutes ahead of UTC (Shanghai: 480).
    pub utc_offset_minutes: i16,
    /// The first interval whose gate the park closes.
    pub first_interval: DeliveryInterval,
    /// Signs the registry: participants, points, meters, keys, tariffs, factors.
    pub registrar: PublicKey,
    /// Signs deposits, withdrawals and credit limits.
    pub treasurer: PublicKey,
    /// May read what is private to the park; signs nothing in the ledger.
    pub regulator: PublicKey,
    /// The founding voters, in the order of their ids.
    pub nodes: Vec<NodeRecord>,
    /// Feed-in, export and wheeling prices from the first interval on.
    pub terms: ParkTerms,
    /// Tariffs from the first interval on, in the order of their ids.
    pub tariffs: Vec<(TariffId, Tariff)>,
    /// The emission factor from the first interval on.
    pub factor: CarbonFactor,
}

/// What a park needs in order to bill from its first interval, which may then be in the past.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct FoundingBilling {
    /// The landlord's account, which owns the residue.
    pub landlord: Participant,
    /// The demand price, fee and VAT rate.
    pub prices: MonthPrices,
}

impl FoundingBilling {
    /// Billing for this landlord at these prices.
    pub fn new(landlord: Participant, prices: MonthPrices) -> FoundingBilling {
        FoundingBilling { landlord, prices }
    }

    /// The terms of month close.
    pub fn terms(&self) -> MonthCloseTerms {
        MonthCloseTerms {
            prices: self.prices,
            residue_owner: self.landlord.id,
        }
    }
}

/// Why bytes are not a genesis.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GenesisError {
    /// Shorter than a signature, or the body does not decode.
    #[error("cannot decode the genesis record")]
    Malformed(#[source] CodecError),
    /// It names something that this program does not know, such as a rule set.
    #[error("the genesis record was created by a newer version; upgrade Wattle")]
    Newer(#[source] CodecError),
    /// The registrar's signature does not verify.
    #[error("the registrar's signature on the genesis record is invalid")]
    BadSignature,
    /// A version that this program does not know.
    #[error("unsupported genesis version {0}: expected 0, 1 or 2; upgrade Wattle")]
    UnknownVersion(u8),
    /// The name is not valid in a log origin.
    #[error("invalid park name {0:?}: expected 1 to 40 characters from a-z, 0-9 and '-'")]
    BadName(String),
    /// The UTC offset exceeds 14 hours.
    #[error("invalid UTC offset of {0} minutes: expected at most 14 hours from UTC")]
    BadUtcOffset(i16),
    /// No voters, too many, or not in the order of their ids.
    #[error("a new park needs 1 to 7 nodes, listed in ascending ID order")]
    BadNodes,
    /// A key is listed twice.
    #[error("key {0} is used twice; use a separate key for each role")]
    KeyUsedTwice(PublicKey),
    /// A key that must not be registered.
    #[error("invalid {role} key")]
    BadKey {
        /// What the key is for.
        role: &'static str,
        /// Why it is refused.
        #[source]
        source: KeyError,
    },
    /// Prices out of bounds.
    #[error("the initial prices are out of range: {0}")]
    BadPrices(String),
    /// A park cannot begin with these rule sets.
    #[error("invalid rule sets for a new park: {0}")]
    BadRules(&'static str),
}

/// A genesis whose signature and content were checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Genesis {
    body: GenesisBody,
    rules: Vec<RuleSet>,
    billing: Option<FoundingBilling>,
    signed: Vec<u8>,
    park: Hash,
}

/// The version of a genesis whose body is followed by rule sets.
const VERSION_WITH_RULES: u8 = 1;
/// The version in which [`FoundingBilling`] follows the rule sets.
const VERSION_WITH_BILLING: u8 = 2;
/// The rule sets that a genesis of that version must list.
const BILLING_RULES: [RuleSet; 5] = [
    RuleSet::FinalRuns,
    RuleSet::MonthClose,
    RuleSet::Fairness,
    RuleSet::Billing,
    RuleSet::Leases,
];

type Content = (GenesisBody, Vec<RuleSet>, Option<FoundingBilling>);

fn message(body: &[u8]) -> Vec<u8> {
    [GENESIS_DOMAIN, &[0; 32], body].concat()
}

/// Decodes the content. The version byte comes first, so a newer version is reported as such
/// whatever follows it.
fn read(bytes: &[u8]) -> Result<Content, GenesisError> {
    let read = match bytes.first() {
        Some(&VERSION_WITH_RULES) => codec::decode(bytes).map(|(body, rules)| (body, rules, None)),
        Some(&VERSION_WITH_BILLING) => {
            codec::decode(bytes).map(|(body, rules, billing)| (body, rules, Some(billing)))
        }
        Some(&version) if version > VERSION_WITH_BILLING => {
            return Err(GenesisError::UnknownVersion(version));
        }
        _ => codec::decode(bytes).map(|body| (body, Vec::new(), None)),
    };
    read.map_err(|error| match error {
        CodecError::Newer { .. } => GenesisError::Newer(error),
        _ => GenesisError::Malformed(error),
    })
}

/// Checks that a park can begin with these rule sets.
fn check_rules(
    rules: &[RuleSet],
    move_in: Option<&FoundingBilling>,
    first: DeliveryInterval,
) -> Result<(), &'static str> {
    if let Some(billing) = move_in {
        if !BILLING_RULES.iter().all(|one| rules.contains(one)) {
            return Err("billing from the first interval needs all default rule sets");
        }
        if !is_name(&billing.landlord.name) || !billing.prices.is_valid() {
            return Err("the landlord's name or the monthly prices are invalid");
        }
    }

    if rules.is_empty() {
        return Ok(());
    }
    if !rules.windows(2).all(|pair| pair[0] < pair[1]) {
        return Err("they must be listed in order, without duplicates");
    }

    for one in rules {
        match one {
            RuleSet::FinalRuns | RuleSet::PriceIndex | RuleSet::Certificates => {}
            RuleSet::MonthClose | RuleSet::Billing | RuleSet::Leases if move_in.is_some() => {}
            RuleSet::Leases => return Err("leases require billing; activate them afterwards"),
            RuleSet::MonthClose => {
                return Err(
                    "month close needs billing terms; set the terms after initialization, \
                     then activate it",
                );
            }
            RuleSet::Billing => return Err("billing requires month close; activate it afterwards"),
            RuleSet::JointAuction => {
                return Err(
                    "day-ahead auctions must start at local midnight; activate them after \
                     initialization",
                );
            }
            RuleSet::Fairness if rules.contains(&RuleSet::FinalRuns) => {}
            RuleSet::Fairness => {
                return Err("the fairness rules require final settlement; include both rule sets");
            }
        }
    }

    if first.gate_closure() > Timestamp(0) {
        Ok(())
    } else {
        Err("gate closure for the first interval is before the park's start time")
    }
}

impl Genesis {
    /// Signs a body, and the rule sets and billing settings that hold from the first interval on.
    ///
    /// With `billing` it is a genesis of version 2, with only rule sets of version 1, and otherwise
    /// of version 0.
    ///
    /// # Errors
    /// As [`Genesis::parse`]. Rule sets must be strictly ascending and have no unmet prerequisites
    /// (docs/reference/formats/genesis.md).
    pub fn sign(
        body: &GenesisBody,
        rules: &[RuleSet],
        billing: Option<&FoundingBilling>,
        registrar: &SigningKey,
    ) -> Result<Genesis, GenesisError> {
        if body.version > VERSION_WITH_BILLING {
            return Err(GenesisError::UnknownVersion(body.version));
        }
        let mut signed = codec::encode(body);
        signed[0] = 0;
        if let Some(billing) = billing {
            signed[0] = VERSION_WITH_BILLING;
            codec::encode_onto(&(rules.to_vec(), billing.clone()), &mut signed);
        } else if !rules.is_empty() {
            signed[0] = VERSION_WITH_RULES;
            codec::encode_onto(&rules.to_vec(), &mut signed);
        }
        let signature = registrar.sign(&message(&signed));
        signed.extend_from_slice(&signature.0);
        Genesis::parse(&signed)
    }

    /// Reads and checks signed bytes.
    pub fn parse(signed: &[u8]) -> Result<Genesis, GenesisError> {
        let Some((body_bytes, signature)) = signed.split_last_chunk::<64>() else {
            let reason = "too short to contain a signature".to_owned();
            return Err(GenesisError::Malformed(CodecError::Malformed { reason }));
        };
        let (body, rules, billing) = read(body_bytes)?;
        body.registrar
            .check()
            .map_err(|source| GenesisError::BadKey {
                role: "registrar",
                source,
            })?;
        body.registrar
            .verify(&message(body_bytes), &Signature(*signature))
            .map_err(|_| GenesisError::BadSignature)?;
        body.check()?;
        check_rules(&rules, billing.as_ref(), body.first_interval)
            .map_err(GenesisError::BadRules)?;
        let park = leaf_hash(&Entry::Genesis(signed.to_vec()).encode());
        Ok(Genesis {
            body,
            rules,
            billing,
            signed: signed.to_vec(),
            park,
        })
    }

    /// The content.
    pub fn body(&self) -> &GenesisBody {
        &self.body
    }

    /// The rule sets that hold from the park's first interval on, in their order.
    pub fn rules(&self) -> &[RuleSet] {
        &self.rules
    }

    /// The landlord and monthly prices, if the park bills from its first interval.
    pub fn billing(&self) -> Option<&FoundingBilling> {
        self.billing.as_ref()
    }

    /// Whether the park moved in with a past month, and so bills from its first interval.
    pub fn is_move_in(&self) -> bool {
        self.body.version == VERSION_WITH_BILLING
    }

    /// The registrar's actions that the genesis replaces, in order.
    pub fn founding_actions(&self) -> Vec<Action> {
        let from = self.body.first_interval;
        let billing = self.billing.iter().flat_map(|billing| {
            let terms = billing.terms();
            [
                Action::RegisterParticipant(billing.landlord.clone()),
                Action::SetMonthClose { from, terms },
            ]
        });
        let rules = self.rules.iter();
        let rules = rules.map(|&rules| Action::ActivateRules { rules, from });
        billing.chain(rules).collect()
    }

    /// Body and signature, exactly as signed.
    pub fn signed(&self) -> &[u8] {
        &self.signed
    }

    /// The park id: the hash of leaf 0.
    pub fn park(&self) -> Hash {
        self.park
    }

    /// Leaf 0.
    pub fn leaf(&self) -> Vec<u8> {
        Entry::Genesis(self.signed.clone()).encode()
    }

    /// The log's origin (C2SP tlog-checkpoint): name, then the park id in hex.
    pub fn origin(&self) -> String {
        format!("wattle/{}/{}", self.body.name, self.park)
    }
}

impl Genesis {
    /// The name under which a node cosigns (C2SP tlog-cosignature).
    pub fn cosigner_name(&self, node: NodeId) -> String {
        format!("{}/node/{node}", self.origin())
    }

    /// How many of the founding voters must cosign a checkpoint: floor(2n/3) + 1.
    pub fn seal_quorum(&self) -> usize {
        seal_quorum(self.body.nodes.len())
    }

    /// The policy (C2SP tlog-policy) that trusts the founding nodes' keys. A regulator pins its
    /// text when the park is founded, and never trusts a policy from an export. For a later voter
    /// set, use [`policy`].
    pub fn policy(&self) -> Policy {
        policy(self, &self.body.nodes)
    }
}

impl GenesisBody {
    fn check(&self) -> Result<(), GenesisError> {
        if !is_origin_name(&self.name) {
            return Err(GenesisError::BadName(self.name.clone()));
        }
        if self.utc_offset_minutes.unsigned_abs() > 14 * 60 {
            return Err(GenesisError::BadUtcOffset(self.utc_offset_minutes));
        }
        let ascending = self.nodes.windows(2).all(|pair| pair[0].id < pair[1].id);
        if self.nodes.is_empty() || self.nodes.len() > VOTERS_MAX || !ascending {
            return Err(GenesisError::BadNodes);
        }
        if self.nodes[0].id.0 == 0 {
            return Err(GenesisError::BadNodes);
        }
        self.check_keys()?;
        self.check_prices()
    }

    fn check_keys(&self) -> Result<(), GenesisError> {
        let mut keys = vec![
            ("registrar", self.registrar),
            ("treasurer", self.treasurer),
            ("regulator", self.regulator),
        ];
        keys.extend(self.nodes.iter().flat_map(NodeRecord::keys));
        let mut seen = Set::new();
        for (role, key) in keys {
            key.check()
                .map_err(|source| GenesisError::BadKey { role, source })?;
            if !seen.insert(key) {
                return Err(GenesisError::KeyUsedTwice(key));
            }
        }
        Ok(())
    }

    fn check_prices(&self) -> Result<(), GenesisError> {
        crate::registration::check_terms(&self.terms).map_err(GenesisError::BadPrices)?;
        for (_, tariff) in &self.tariffs {
            tariff
                .check()
                .map_err(|error| GenesisError::BadPrices(error.to_string()))?;
        }
        if !self.tariffs.windows(2).all(|pair| pair[0].0 < pair[1].0) {
            return Err(GenesisError::BadPrices(
                "tariff IDs must be in ascending order".to_owned(),
            ));
        }
        self.factor.check().map_err(GenesisError::BadPrices)
    }
}

fn is_origin_name(name: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=40).contains(&name.len()) && name.bytes().all(allowed) && name.len() <= NAME_BYTES_MAX
}

/// The policy (C2SP tlog-policy) that trusts these voters' keys.
///
/// # Panics
/// If two of them share a key, which the registry never allows.
pub fn policy(genesis: &Genesis, voters: &[NodeRecord]) -> Policy {
    let log_keys: Vec<PublicKey> = voters.iter().map(|node| node.log).collect();
    let cosigners: Vec<(String, PublicKey)> = voters
        .iter()
        .map(|node| (genesis.cosigner_name(node.id), node.cosigner))
        .collect();
    let quorum = seal_quorum(voters.len()) as u64;
    Policy::for_park(&genesis.origin(), &log_keys, &cosigners, quorum)
        .expect("voters have distinct keys and a quorum of their own")
}
