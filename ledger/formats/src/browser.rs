//! Browser keys: expiring keys with an allow-list and limits
//! (docs/reference/rules/browser-keys.md).

use crate::event::Action;
use crate::hash::{Hash, sha256};
use crate::keys::{PublicKey, Signature};
use crate::limits::TREASURY_AMOUNT_MAX;
use crate::record::Record;
use crate::registration::{MeterId, ParticipantId, Role};
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::limits::PRICE_MAX;
use wattle_market::units::{Money, Price};

/// Prefix of the message that a new browser key signs.
pub(crate) const BROWSER_KEY_DOMAIN: &[u8] = b"wattle/browser-key/v0\n";
/// Prefix of the hash from which an [`unowned_key`] is made.
const UNOWNED_KEY_DOMAIN: &[u8] = b"wattle/unowned-key/v0\n";
/// How the reference of a payment's reversal begins. The payment's entry index follows.
pub const REVERSAL: &str = "reversal of entry ";

/// A group of actions that a browser key can be allowed to sign.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum Permission {
    /// Place, amend and cancel orders and block orders.
    Orders,
    /// Set automatic trading and its weekly schedule.
    Pool,
    /// Offer, accept and end solar contracts.
    Contracts,
    /// Dispute a bill.
    Disputes,
    /// Revoke the tenant's other browser keys.
    Devices,
    /// Enter and correct readings and demand in open months.
    Readings,
    /// Set the future prices of existing tariffs.
    Tariffs,
    /// Grant browser keys to tenants, and revoke any browser key.
    Invitations,
    /// Enter deposits, and reverse unconfirmed ones.
    Deposits,
    /// Record and reverse utility bills.
    UtilityBills,
    /// Approve a month, record the reasons for its warnings, withdraw the approval, and answer
    /// disputes.
    Approval,
    /// Register and end tenancies, hand over, replace and amend their consumption meters, and set
    /// future leases.
    Tenancies,
}

impl Permission {
    /// What a tenant's browser can be granted.
    pub const TENANT: &[Permission] = &[
        Self::Orders,
        Self::Pool,
        Self::Contracts,
        Self::Disputes,
        Self::Devices,
    ];
    /// What the registrar can grant to an office browser.
    pub const REGISTRAR: &[Permission] = &[
        Self::Readings,
        Self::Tariffs,
        Self::Invitations,
        Self::Tenancies,
    ];
    /// What the treasurer can grant to an office browser.
    pub const TREASURER: &[Permission] = &[Self::Deposits, Self::UtilityBills, Self::Approval];

    /// The name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Orders => "orders",
            Self::Pool => "pool",
            Self::Contracts => "contracts",
            Self::Disputes => "disputes",
            Self::Devices => "devices",
            Self::Readings => "readings",
            Self::Tariffs => "tariffs",
            Self::Invitations => "invitations",
            Self::Deposits => "deposits",
            Self::UtilityBills => "utility_bills",
            Self::Approval => "approval",
            Self::Tenancies => "tenancies",
        }
    }

    /// The allow-list of every grant. A key can sign nothing else without a note limit.
    pub fn covers(self, action: &Action) -> bool {
        match action {
            Action::PlaceOrders(_)
            | Action::PlaceOrdersWith(_)
            | Action::PlaceImmediate(_)
            | Action::ChangeOrders(_)
            | Action::CancelOrders(_)
            | Action::CancelAll { .. }
            | Action::PlaceBundle { .. }
            | Action::CancelBundle { .. } => self == Self::Orders,
            Action::SetStandingInstruction { .. } | Action::SetSchedule { .. } => {
                self == Self::Pool
            }
            Action::OfferSupply(_) | Action::AcceptSupply { .. } | Action::EndSupply { .. } => {
                self == Self::Contracts
            }
            Action::Dispute { .. } => self == Self::Disputes,
            Action::RevokeDelegate { .. } => matches!(self, Self::Devices | Self::Invitations),
            Action::EnterReadings { .. }
            | Action::ReviseReadings(_)
            | Action::CorrectReading { .. }
            | Action::SetDemand { .. } => self == Self::Readings,
            Action::SetTariff { .. } | Action::SetCalendarTariff { .. } => self == Self::Tariffs,
            Action::GrantBrowserKey(_) => self == Self::Invitations,
            Action::Deposit { .. } | Action::ReversePayment { .. } => self == Self::Deposits,
            Action::RecordUtilityBill { .. }
            | Action::ReverseUtilityBill { .. }
            | Action::SetGridLines { .. } => self == Self::UtilityBills,
            Action::ApproveMonth { .. } | Action::WithdrawApproval { .. } => self == Self::Approval,
            Action::Record(record) => matches!(
                (self, record.kind),
                (Self::Approval, Record::OVERRIDES | Record::ANSWER)
                    | (Self::Tariffs, Record::BAND_NAMES)
                    | (
                        Self::Tenancies | Self::Approval,
                        Record::REQUEST | Record::DECISION
                    )
            ),
            Action::RegisterParticipant(_)
            | Action::RegisterPoint(_)
            | Action::RegisterMeter(_)
            | Action::InstallMeter { .. }
            | Action::EndPoint { .. }
            | Action::AssignMeter { .. }
            | Action::ReplaceMeter { .. }
            | Action::AmendMeter(_)
            | Action::SetLease { .. } => self == Self::Tenancies,
            // A lease is a price, and a browser cannot change prices retroactively.
            Action::Backdate { .. } => {
                let is_covered = |action: Action| {
                    !matches!(action, Action::SetLease { .. }) && self.covers(&action)
                };
                self == Self::Tenancies && action.backdated().is_some_and(is_covered)
            }
            _ => false,
        }
    }

    /// The additional actions that every grant allows once edition 11 is recorded.
    pub fn covers_from_edition_11(self, action: &Action) -> bool {
        self == Self::Approval
            && matches!(action, Action::Record(record) if record.kind == Record::GUESSED_HOURS)
    }

    /// The additional actions that are allowed if the key has a note limit, which is a positive
    /// amount in a grant that the registrar made under edition 8.
    pub fn covers_with_note_limit(self, action: &Action) -> bool {
        let needed = match action {
            Action::IssueNote(_) | Action::CancelNote { .. } => Self::Approval,
            Action::CountersignNotes(_) => Self::Tenancies,
            Action::SetBillingTerms { .. } => Self::Tariffs,
            Action::Backdate { .. } => match action.backdated() {
                Some(Action::SetLease { .. }) => Self::Tenancies,
                Some(
                    Action::SetTariff { .. }
                    | Action::SetCalendarTariff { .. }
                    | Action::SetBillingTerms { .. },
                ) => Self::Tariffs,
                _ => return false,
            },
            Action::Record(record) => match record.kind {
                Record::AVERAGE_PRICE | Record::SHARING_RULE | Record::SHARED_ENERGY => {
                    Self::Tariffs
                }
                Record::CORRECTION
                | Record::DERIVED_ENTRIES
                | Record::LEASE_REASON
                | Record::UNCITED_CORRECTION
                | Record::REPLACED_LEASE
                | Record::CONTACT => Self::Tenancies,
                Record::DEMAND_LINE => Self::UtilityBills,
                _ => return false,
            },
            _ => return false,
        };
        self == needed
    }
}

/// What a browser key may sign.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BrowserLimits {
    /// The allow-list, in ascending order. Without permissions the key can only read.
    pub permissions: Vec<Permission>,
    /// The maximum value of one event's orders, or of one deposit. In the registrar's grant to the
    /// office, it is the note limit.
    pub event_amount: Money,
    /// The maximum per local day, counted over all of the holder's browsers.
    pub day_amount: Money,
    /// The lowest selling price or tariff price.
    pub min_price: Price,
    /// The highest buying price or tariff price.
    pub max_price: Price,
}

impl BrowserLimits {
    /// Whether the values are in range and in order.
    pub fn is_valid(&self) -> bool {
        self.permissions.is_sorted_by(|a, b| a < b)
            && [
                0,
                self.event_amount.0,
                self.day_amount.0,
                100 * TREASURY_AMOUNT_MAX,
            ]
            .is_sorted()
            && [0, self.min_price.0, self.max_price.0, PRICE_MAX].is_sorted()
    }

    /// Whether all permissions are among `allowed`.
    pub fn permits_only(&self, allowed: &[Permission]) -> bool {
        self.permissions
            .iter()
            .all(|permission| allowed.contains(permission))
    }

    /// Whether every permission and limit is at least as strict as in `outer`.
    pub fn is_within(&self, outer: &BrowserLimits) -> bool {
        self.permits_only(&outer.permissions)
            && self.event_amount <= outer.event_amount
            && self.day_amount <= outer.day_amount
            && self.min_price >= outer.min_price
            && self.max_price <= outer.max_price
    }
}

/// The widest key that an office browser may grant to a tenant.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Ceiling {
    /// The widest limits.
    pub limits: BrowserLimits,
    /// The longest lifetime.
    pub days: u16,
}

impl Ceiling {
    /// The widest terms, less an hour in case ledger time is behind `now`.
    pub fn terms(&self, now: Timestamp) -> BrowserTerms {
        BrowserTerms {
            expires: days_after(now, self.days).minus_millis(3_600_000),
            limits: self.limits.clone(),
            ceiling: None,
        }
    }
}

/// The lifetime and limits of a grant.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BrowserTerms {
    /// The ledger time from which the grant no longer applies.
    pub expires: Timestamp,
    /// What may be signed.
    pub limits: BrowserLimits,
    /// Present if and only if the permissions include invitations.
    pub ceiling: Option<Ceiling>,
}

/// Registers a browser key, or renews an active one.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct BrowserGrant {
    /// The browser's key.
    pub key: PublicKey,
    /// The tenant, or `None` for the office.
    pub participant: Option<ParticipantId>,
    /// The device's name, 1 to 64 bytes.
    pub label: String,
    /// The lifetime and limits.
    pub terms: BrowserTerms,
    /// The key's signature over [`browser_key_message`].
    pub proof: Signature,
}

impl BrowserGrant {
    /// The role under which the key is registered.
    pub fn role(&self) -> Role {
        self.participant.map_or(Role::Clerk, Role::Delegate)
    }
}

/// An accepted grant.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Authority {
    /// The role on whose behalf the browser signs: a tenant, the registrar or the treasurer.
    pub role: Role,
    /// The responsible full key. Revoking it also revokes the browser key.
    pub by: PublicKey,
    /// The office browser that made the grant, if any.
    pub via: Option<PublicKey>,
    /// The ledger time of the grant.
    pub granted: Timestamp,
    /// The lifetime and limits.
    pub terms: BrowserTerms,
}

/// A browser key and its grants.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct BrowserKey {
    /// The public key.
    pub key: PublicKey,
    /// The tenant, or null for the office.
    pub participant: Option<ParticipantId>,
    /// The device's name.
    pub label: String,
    /// At most one per role, oldest first.
    pub authorities: Vec<Authority>,
}

impl BrowserKey {
    /// When the last grant expires.
    pub fn expires(&self) -> Timestamp {
        let ends = self
            .authorities
            .iter()
            .map(|authority| authority.terms.expires);
        ends.max().unwrap_or(Timestamp(0))
    }

    /// Whether the key reads only what a reading round needs. Its grants allow only readings, and
    /// have no price range. The readers whom version 0.6 and earlier invited have such a range.
    pub fn is_limited_to_round(&self) -> bool {
        self.authorities.iter().all(|authority| {
            let limits = &authority.terms.limits;
            limits.permissions == [Permission::Readings] && limits.max_price == Price::ZERO
        })
    }

    /// The grants that have not expired.
    pub fn current(&self, now: Timestamp) -> impl Iterator<Item = &Authority> {
        self.authorities
            .iter()
            .filter(move |authority| now < authority.terms.expires)
    }

    /// The current grant that has a permission.
    pub fn authority(&self, permission: Permission, now: Timestamp) -> Option<&Authority> {
        self.current(now)
            .find(|authority| authority.terms.limits.permissions.contains(&permission))
    }

    /// The widest tenant key that this key may grant.
    pub fn ceiling(&self, now: Timestamp) -> Option<&Ceiling> {
        self.authority(Permission::Invitations, now)?
            .terms
            .ceiling
            .as_ref()
    }
}

/// A deposit or a credit note that was signed in a browser and awaits the treasurer's own key.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct UnconfirmedDeposit {
    /// The index of the payment's entry, which follows that of the event. A note has that of the
    /// event that issued it.
    pub entry: u64,
    /// The credited participant.
    pub participant: ParticipantId,
    /// The amount.
    pub amount: Money,
    /// The bank's reference, or the note's reason.
    pub reference: String,
    /// The browser key that entered it.
    pub key: PublicKey,
    /// The ledger time at which it was entered.
    pub time: Timestamp,
    /// Whether an order has needed it as collateral, so that it may have reached other accounts.
    pub traded: bool,
}

impl UnconfirmedDeposit {
    /// What the treasurer signs to confirm it.
    pub fn id(&self) -> DepositId {
        DepositId {
            entry: self.entry,
            participant: self.participant,
            amount: self.amount,
        }
    }
}

/// Names a deposit with its details, so that a node cannot have a different one confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct DepositId {
    /// The index of the payment's entry.
    pub entry: u64,
    /// The credited participant.
    pub participant: ParticipantId,
    /// The amount.
    pub amount: Money,
}

/// The range of a park's grid prices, from which default price limits are derived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PriceRange {
    /// The lowest feed-in or retail price.
    pub lowest: Price,
    /// The highest one.
    pub highest: Price,
}

/// What a browser key signs to consent to its registration for a tenant or for the office.
pub fn browser_key_message(
    park: &Hash,
    key: &PublicKey,
    participant: Option<ParticipantId>,
) -> Vec<u8> {
    [
        BROWSER_KEY_DOMAIN,
        &park.0,
        &key.0,
        &crate::codec::encode(&participant),
    ]
    .concat()
}

/// A key whose secret nobody knows, for a meter whose readings the office enters. `replaced` is
/// the interval in which the device was replaced, if it was.
pub fn unowned_key(meter: MeterId, replaced: Option<DeliveryInterval>) -> PublicKey {
    let mut keys = (0..=u8::MAX).flat_map(|high| (0..=u8::MAX).map(move |low| [low, high]));
    let start = unowned_prefix(meter, replaced);
    let valid = keys.find_map(|end| {
        let mut key = PublicKey([0; 32]);
        key.0[..30].copy_from_slice(&start);
        key.0[30..].copy_from_slice(&end);
        key.check().is_ok().then_some(key)
    });
    valid.expect("about one in sixteen candidates is a valid key")
}

/// Whether all but two bytes of a key come from a hash, so that nobody can have chosen its secret.
pub fn is_unowned_key(key: &PublicKey, meter: MeterId, replaced: Option<DeliveryInterval>) -> bool {
    key.0.starts_with(&unowned_prefix(meter, replaced))
}

fn unowned_prefix(meter: MeterId, replaced: Option<DeliveryInterval>) -> [u8; 30] {
    let hash = sha256(&[
        UNOWNED_KEY_DOMAIN,
        &crate::codec::encode(&(meter, replaced)),
    ]);
    *hash.0.first_chunk().expect("a hash has 32 bytes")
}

/// The payment that a reference reverses. A value date may follow the index, after " @".
pub fn reversed_entry(reference: &str) -> Option<u64> {
    let digits = reference.strip_prefix(REVERSAL)?.split(" @").next()?;
    digits.parse().ok().filter(|_| !digits.starts_with('+'))
}

/// A number of 24-hour days later.
pub fn days_after(time: Timestamp, days: u16) -> Timestamp {
    time.plus_millis(u64::from(days) * 86_400_000)
}
