//! Request and response bodies: JSON in snake case.
//!
//! Energy is in whole watt-hours, prices in micro-yuan per kWh, money in nano-yuan, times in
//! milliseconds of park time since 1970-01-01 UTC, intervals as the count of quarters of an hour
//! since then. Hashes and keys are lower-case hexadecimal.

mod account;
mod addresses;
mod backup;
mod billing;
mod browser_keys;
mod bundle;
mod certificate;
mod changes;
mod days;
mod declarations;
mod draft;
mod event;
mod evidence;
mod extent;
mod faults;
mod gateway;
mod green;
mod invitation;
mod leases;
mod log;
mod market;
mod metering;
mod months;
mod neighborhood;
mod notice;
mod outlook;
mod problem;
mod profile;
mod reading;
mod recovery;
mod reference;
mod registry;
mod schedule;
mod session;
mod statement;
mod status;
mod surplus;
mod witness;

pub use account::{AccountHistory, BillDetails, MeterRestart, Occupancy, TrueUp};
pub use addresses::{Addresses, NodeAddress};
pub use backup::{BackupReport, BackupStatus};
pub use billing::{
    BillingStatus, Corrections, DisputeThread, Disputes, MonthState, PendingNote, Requests,
    UnclosedMonth, WaitingRequest,
};
pub use browser_keys::{BrowserKeys, UnconfirmedDeposits};
pub use bundle::{Bundles, ClosedBundle, OpenBundle};
pub use certificate::{
    CertificateRecord, Certificates, HeldCertificate, Link, RolledUpMonth, UncoveredUse,
};
pub use changes::{BrowserChange, ChangeReport, ChangedField, ComparedBill, ComparedMonth};
pub use days::{Day, Days, StorageGain, TradingEffects};
pub use declarations::{Declaration, Declarations};
pub use draft::{
    Draft, DraftBill, DraftMonth, DraftResponse, DraftShare, Flag, FlagKind, Position, PriceName,
};
pub use event::{
    EventOutcome, EventPending, EventReceipts, EventState, ItemOutcome, KeyStatus, NO_RECEIPT,
};
pub use evidence::{
    EvidenceCounts, EvidenceGiven, EvidenceHead, EvidenceItem, EvidenceList, EvidencePlace,
    EvidenceSubject, GivenOutcome,
};
pub use extent::{Extent, STALE_HEADER, Sealing, Stage};
pub use faults::{Fault, FaultCode, Faults};
pub use gateway::{GATEWAY_CONFIG, GATEWAY_OFFER, GatewayMeter};
pub use green::{GreenMonth, GreenPark, GreenPoint, GreenSettings};
pub use invitation::{Invitation, Invitations, JoinProgress, JoinRequest};
pub use leases::RegisteredLeases;
pub use log::{LogLine, LogPage};
pub use market::{
    Balance, Book, BookPeriod, ClearedInterval, Entries, EntryRecord, IndexedDay, IndexedPrice,
    JointPart, JointPrice, Level, OpenOrder, OpenOrders, OrderBooks, PoolSchedule, PriceIndex,
    Prices, Trade, TradedSoFar, Trades,
};
pub use metering::{BillingReadings, InstalledMeter, RegisteredBilling};
pub use months::{
    Charge, ChargeKind, ClosedMonth, GridCharge, InDefault, Invoice, Invoices, Months,
    MonthsReport, PointCharge, ReconciliationResponse, Resale,
};
pub use neighborhood::{Neighborhood, PointHolder, StatedPrices};
pub use notice::{HELD_NOTICE, MeterNotice, MeterNotices, NOTICE_BYTES_MAX, OFF_GRID_NOTICE};
pub use outlook::{
    ContractEstimate, ContractEstimates, ExpectedPrice, IntervalOutlook, Outlook, PriceSource,
};
pub use problem::{DAMAGED, OVERLOADED, Problem, TLS_ONLY, UNKNOWN_PARAMETER, UNKNOWN_PATH_ADVICE};
pub use profile::{Efficiency, LoadProfile, MeasuredInterval};
pub use reading::{MeterReading, MeterRegisters, RegisterSegment};
pub use recovery::{
    Edition, RECOVERY_PENDING, RESTORED_HEADER, RecoveryStatus, RestorePoint, SignedRestores,
    Skipped,
};
pub use reference::{Referenced, References, reference_hash};
pub use registry::{
    PriceBounds, RegisteredCapacityPrices, RegisteredContract, RegisteredGridTerms,
    RegisteredIdentifiers, RegisteredKey, RegisteredKeys, RegisteredMonthTerms, RegisteredNode,
    RegisteredPoint, RegisteredSettings, RegisteredSpot, RegisteredSpotTerms, RegisteredTariff,
    RegisteredTerms, Registry,
};
pub use session::SessionTicket;
pub use statement::{ClosingBalance, Funds, Posting, RunLine, SettledLine, Standing, Statement};
pub use status::{
    Ready, Role, Sealed, SilentMeter, SilentMeters, SnapshotStatus, Status, TimeHold, TrustUpdate,
    UnreachedNode,
};
pub use surplus::Surplus;
pub use witness::{
    AskedWitness, FollowedLog, FollowedLogs, RecordedCheckpoint, RecordedContradiction,
    WitnessStatus, WitnessedLog,
};
