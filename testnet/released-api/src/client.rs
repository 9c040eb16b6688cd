//! The released paths of `wattle-client`.

use wattle_client::api::{
    AccountHistory as _, Addresses as _, AskedWitness as _, BackupReport as _, BackupStatus as _,
    Balance as _, BillDetails as _, BillingReadings as _, BillingStatus as _, Book as _,
    BrowserKeys as _, Bundles as _, CertificateRecord as _, Certificates as _, Charge as _,
    ChargeKind as _, ClearedInterval as _, ClosedBundle as _, ClosedMonth as _,
    ClosingBalance as _, Corrections as _, Day as _, Days as _, DisputeThread as _, Disputes as _,
    Draft as _, DraftBill as _, DraftMonth as _, DraftResponse as _, Edition as _, Efficiency as _,
    Entries as _, EntryRecord as _, EventOutcome as _, EventPending as _, EventReceipts as _,
    EventState as _, EvidenceCounts as _, EvidenceGiven as _, EvidenceHead as _, EvidenceItem as _,
    EvidenceList as _, EvidencePlace as _, EvidenceSubject as _, Extent as _, Fault as _,
    FaultCode as _, Faults as _, Flag as _, FlagKind as _, FollowedLog as _, FollowedLogs as _,
    Funds as _, GivenOutcome as _, GreenMonth as _, GreenPark as _, GreenPoint as _,
    GreenSettings as _, GridCharge as _, HELD_NOTICE as _, HeldCertificate as _, InDefault as _,
    IndexedDay as _, InstalledMeter as _, Invitation as _, Invitations as _, Invoice as _,
    Invoices as _, ItemOutcome as _, JoinRequest as _, JointPart as _, JointPrice as _,
    KeyStatus as _, Level as _, Link as _, LoadProfile as _, MeasuredInterval as _,
    MeterNotice as _, MeterNotices as _, MeterReading as _, MeterRegisters as _, MeterRestart as _,
    MonthState as _, Months as _, MonthsReport as _, NOTICE_BYTES_MAX as _, NodeAddress as _,
    OVERLOADED as _, Occupancy as _, OpenBundle as _, OpenOrder as _, OpenOrders as _,
    PendingNote as _, PointCharge as _, PoolSchedule as _, Position as _, Posting as _,
    PriceBounds as _, PriceIndex as _, PriceName as _, Prices as _, Problem as _,
    RECOVERY_PENDING as _, RESTORED_HEADER as _, Ready as _, ReconciliationResponse as _,
    RecordedCheckpoint as _, RecordedContradiction as _, RecoveryStatus as _, Referenced as _,
    References as _, RegisterSegment as _, RegisteredBilling as _, RegisteredCapacity as _,
    RegisteredCapacityPrices as _, RegisteredContract as _, RegisteredGridTerms as _,
    RegisteredIdentifiers as _, RegisteredKey as _, RegisteredKeys as _, RegisteredLeases as _,
    RegisteredMonthTerms as _, RegisteredNode as _, RegisteredPoint as _, RegisteredSpot as _,
    RegisteredSpotTerms as _, RegisteredTariff as _, RegisteredTerms as _, Registry as _,
    Requests as _, Resale as _, RestorePoint as _, Role as _, RolledUpMonth as _, RunLine as _,
    STALE_HEADER as _, Sealed as _, Sealing as _, SessionTicket as _, SettledLine as _,
    SilentMeter as _, SilentMeters as _, Skipped as _, SnapshotStatus as _, Stage as _,
    Standing as _, Statement as _, Status as _, StorageGain as _, TLS_ONLY as _, TimeHold as _,
    Trade as _, TradedSoFar as _, Trades as _, TradingEffects as _, TrueUp as _, TrustUpdate as _,
    UnclosedMonth as _, UnconfirmedDeposits as _, UncoveredUse as _, UnreachedNode as _,
    WaitingRequest as _, WitnessStatus as _, WitnessedLog as _, reference_hash as _,
};
use wattle_client::author::Author as _;
use wattle_client::battery::{
    Answer as _, BatteryError as _, BatteryState as _, Limit as _, Order as _, Question as _,
    SOCKET as _, ask as _,
};
use wattle_client::client::{
    Client as _, ClientError as _, Outcome as _, Proxy as _, Refusal as _,
};
use wattle_client::clock::{
    CONFIRM_WITHIN_MS as _, Clock as _, ClockSettings as _, SPEED_MAX as _, StepFile as _,
    wall_ms as _,
};
use wattle_client::durable::{create as _, create_folder as _, replace as _};
use wattle_client::export::tail::{Tail as _, joined as _};
use wattle_client::export::{
    BACKUP_PREFIX as _, Backup as _, ExportError as _, Exported as _, FileSource as _,
    Options as _, Origin as _, Plain as _, Sink as _, export as _, export_at as _, export_of as _,
    export_plain as _, export_with as _, locate as _, revert as _,
};
use wattle_client::follow::{FollowError as _, Found as _, PollOutcome as _, look as _, poll as _};
use wattle_client::given::{read as _, read_text as _};
use wattle_client::keyfile::{
    KeyFileError as _, generate as _, is_encrypted as _, read as _, read_pem as _, read_seed as _,
    write as _, write_der as _,
};
use wattle_client::local::{BACKUP_FOLDER as _, copy_records as _, return_to_owner as _};
use wattle_client::outbox::{Discarded as _, Outbox as _, OutboxError as _, Resent as _};
use wattle_client::receipts::{ENDING as _, Receipts as _};
use wattle_client::request::{
    Credentials as _, KEY_HEADER as _, REQUEST_DOMAIN as _, RequestError as _,
    SIGNATURE_HEADER as _, SignedRequest as _, TIME_HEADER as _, WINDOW_MS as _, message as _,
};
use wattle_client::retry_after::{Pause as _, requested as _};
use wattle_client::roster::{Roster as _, host as _, host_and_port as _, p2p_beside as _};
use wattle_client::sender::{Progress as _, SendError as _, Sender as _, Sent as _};
use wattle_client::trust::{Trust as _, TrustError as _, is_signed_by as _};
use wattle_client::witness::{WitnessClient as _, WitnessError as _};
use wattle_client::{
    Author as _, Client as _, ClientError as _, Credentials as _, Outbox as _, Outcome as _,
    Proxy as _, Receipts as _, Sender as _, Trust as _, is_host_and_port as _, set_translator as _,
};
