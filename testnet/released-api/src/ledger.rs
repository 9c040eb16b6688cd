//! The released paths of `wattle-ledger`.

use wattle_ledger::admission::Admission as _;
use wattle_ledger::batch::{
    BATCH_DOMAIN as _, Batch as _, BatchError as _, EVENTS_DOMAIN as _, HeaderBody as _,
    SignedHeader as _, events_hash as _,
};
use wattle_ledger::bill::{
    Bill as _, BillLine as _, BilledMeter as _, LineKind as _, Note as _, NoteLine as _,
    Section as _, Subtotal as _,
};
use wattle_ledger::billing::{
    BILL_AMOUNT_MAX as _, MonthCloseTerms as _, OPENING_BALANCE as _, Party as _, UtilityBill as _,
};
use wattle_ledger::books::{
    AwaitedReadings as _, BillCheck as _, BillException as _, Booking as _, Books as _, Cause as _,
    Change as _, ChangeKind as _, ChargeKind as _, Check as _, CheckCode as _, CheckOutcome as _,
    CheckPart as _, EarlierMarket as _, Energy as _, EnergyBalance as _, GridPurchases as _,
    GridSource as _, IntervalRun as _, LIMITS as _, LeasePrices as _, Limits as _, LineAmount as _,
    ListedChange as _, MainMeterTotals as _, MissingInput as _, MoneyBalance as _, MonthClose as _,
    MonthInputs as _, MonthTotals as _, MovedBand as _, Observed as _, OfficeReadings as _,
    Overcharge as _, OverchargeAnswer as _, OverchargeObstacle as _, Payout as _, PointRun as _,
    PricedImport as _, Receivable as _, Reconciliation as _, ReconciliationInputs as _,
    ResaleLimit as _, ResalePrices as _, Restatement as _, TableMonth as _, TariffInForce as _,
    TenantExcess as _, TrueUp as _, UncountedCharges as _, View as _, Withheld as _,
    average_price as _, bill_lines as _, bill_mismatch as _, movements as _, narrow as _,
    net_use_by_point as _, restate_park as _, traded_energy as _, withheld_by as _,
};
use wattle_ledger::browser::{
    Authority as _, BROWSER_KEY_DOMAIN as _, BrowserGrant as _, BrowserKey as _,
    BrowserLimits as _, BrowserTerms as _, Ceiling as _, DepositId as _, Permission as _,
    PriceRange as _, REVERSAL as _, UnconfirmedDeposit as _, browser_key_message as _,
    days_after as _, is_unowned_key as _, reversed_entry as _, unowned_key as _,
};
use wattle_ledger::certificate::{
    CancelItem as _, CancelPurpose as _, CertificateFact as _, CertificateId as _,
    CertificatePolicy as _, ExternalLink as _, LocalMonth as _, PointCertificates as _,
    RollUp as _, TransferItem as _, Withdrawal as _,
};
use wattle_ledger::codec::{
    CodecError as _, decode as _, decode_within as _, encode as _, encode_onto as _,
};
use wattle_ledger::derived::{
    AveragePrice as _, Backdated as _, BillingFact as _, BundleState as _, Dispute as _, Fact as _,
    FactScope as _, IssuedNote as _, JointInterval as _, MonthSummary as _, Place as _, Run as _,
    Standing as _, Topic as _, TradeRole as _,
};
use wattle_ledger::edition::{
    EDITIONS as _, Edition as _, Editions as _, FIRST_RECORDED as _, INCLUSIVE_LEASES as _,
    NOTE_LIMITS as _, REGISTER_RULES as _, is_newer as _, newer_author as _,
};
use wattle_ledger::entry::{Dropped as _, Entry as _};
use wattle_ledger::event::{
    Action as _, DELEGATION_DOMAIN as _, EVENT_DOMAIN as _, EVENT_VERSION as _, EventBody as _,
    OrderChange as _, OrderId as _, OrderItem as _, OrderWithMinimum as _, ROTATION_DOMAIN as _,
    ReadEvent as _, Reading as _, ScheduleEntry as _, SignedEvent as _, body_len as _,
    delegation_message as _, event_hash as _, message_to_sign as _, rotation_message as _,
};
use wattle_ledger::evidence::{
    Contradiction as _, EVIDENCE_MAGIC as _, Evidence as _, EvidenceError as _, Head as _,
    RegistrationError as _, Signer as _, Subject as _, Verdict as _,
};
use wattle_ledger::export::gzip::{SUFFIX as _, compress as _, decompress as _, path_of as _};
use wattle_ledger::export::unsealed::{FILE as _, decode as _, encode as _};
use wattle_ledger::export::{
    CHECKPOINT_BYTES_MAX as _, Entries as _, EntriesError as _, FILE_BYTES_MAX as _,
    IndexedEntry as _, Progress as _, START_BYTES_MAX as _, START_FILE as _, Source as _,
    checkpoint as _, checkpoint_bytes as _, genesis as _, is_cut as _, tile_bytes as _,
};
use wattle_ledger::genesis::{
    GENESIS_DOMAIN as _, Genesis as _, GenesisBody as _, GenesisError as _, NodeRecord as _,
};
use wattle_ledger::hash::{Hash as _, RunningHash as _, sha256 as _, sha256_pair as _};
use wattle_ledger::hex::{HexError as _, decode as _, decode_array as _, encode as _};
use wattle_ledger::holders::{HeldPoint as _, Holders as _, gather as _};
use wattle_ledger::identifier::{
    Binding as _, IdentifierHistory as _, IdentifierKind as _, IdentifierPeriod as _,
    Identifiers as _, Retraction as _, continue_with as _, serial_range as _,
};
use wattle_ledger::journal::{AccountId as _, JournalEntry as _};
use wattle_ledger::keys::judge::{
    Judge as _, Recall as _, SharedVerifications as _, SignatureVerifier as _,
};
use wattle_ledger::keys::together::{Check as _, hold as _, verify_batch as _};
use wattle_ledger::keys::{
    DecodedKey as _, KeyError as _, PublicKey as _, Signature as _, SignatureError as _,
    SigningKey as _,
};
use wattle_ledger::lease::{Lease as _, NO_END as _};
use wattle_ledger::ledger::{
    Applied as _, BatchRefusal as _, EventOutcome as _, LeavesError as _, Ledger as _,
    OwnError as _, OwnHead as _, SEQUENCES_AHEAD_MAX as _, SignatureCheck as _, Slot as _,
    begins_batch as _,
};
use wattle_ledger::limits::{
    AFFILIATES_MAX as _, APPROVAL_MS as _, APPROVALS_MAX as _, BAND_WINDOWS_MAX as _,
    BATCH_BYTES_MAX as _, BATCH_EVENTS_MAX as _, BOOK_ORDERS_MAX as _, BOUNDARY_METERS_MAX as _,
    BROWSER_DEMAND_PRICE_MAX as _, BROWSER_KEYS_MAX as _, BROWSER_LOSS_BP_MAX as _,
    BROWSER_NOTICE_DAYS_MAX as _, BROWSER_REGISTRATIONS_MAX as _, BROWSER_TARIFF_DAYS_MAX as _,
    BUNDLES_PER_PARTICIPANT_MAX as _, CERTIFICATE_LIFE_INTERVALS_MAX as _,
    CERTIFICATE_POLICIES_MAX as _, CONVICTIONS_PER_KEY_MAX as _, DECODE_BYTES_MAX as _,
    DELEGATED_POINTS_MAX as _, DELEGATES_PER_PARTICIPANT_MAX as _, DEPOSIT_MEMORY_DAYS as _,
    DUE_PER_BATCH_MAX as _, EVENT_BYTES_MAX as _, EVENTS_PER_KEY_AND_HOUR_MAX as _,
    EVIDENCE_BYTES_MAX as _, EVIDENCE_RECORDED_BYTES_MAX as _, EVIDENCE_REGISTRATIONS_MAX as _,
    FOLLOWED_LOGS_MAX as _, FOLLOWED_POLICY_BYTES_MAX as _, FOREIGN_NOTE_BYTES_MAX as _,
    GAP_INTERVALS_MAX as _, HALTS_MAX as _, HOLDERS_PER_CERTIFICATE_MAX as _,
    IDENTIFIER_PERIODS_MAX as _, ITEMS_MAX as _, KEYS_WITH_BROWSERS_MAX as _, LEAF_BYTES_MAX as _,
    LOCK_MS as _, LOOKBACK_INTERVALS_MAX as _, LOT_AGE_INTERVALS_MAX as _, MARKET_MODES_MAX as _,
    MEMBERS_MAX as _, METERS_PER_POINT_MAX as _, MINIMUM_ORDERS_PER_INTERVAL_MAX as _,
    NAME_BYTES_MAX as _, NODES_MAX as _, NOTE_LINES_MAX as _, NOTICE_DAYS_MAX as _,
    OFFICE_BROWSER_DAYS_MAX as _, OPEN_ORDERS_PER_PARTICIPANT_MAX as _,
    ORDER_HORIZON_INTERVALS as _, OUTCOMES_PER_KEY_MAX as _, PAUSE_MS_MAX as _,
    PENDING_NOTES_MAX as _, PRICE_LINES_MAX as _, READING_AGE_INTERVALS_MAX as _,
    REGISTER_MAX as _, REGISTRATIONS_MAX as _, RESTORE_SEQUENCE_MAX as _, RESTORED_LEAVES_MAX as _,
    RETENTION_INTERVALS as _, SCHEDULE_ENTRIES_MAX as _, SEAL_INTERVAL_MS as _,
    SNAPSHOT_BYTES_MAX as _, SUB_METER_DEPTH_MAX as _, SUPPLIES_PER_POINT_MAX as _,
    SUPPLY_BUYERS_MAX as _, TENANT_BROWSER_DAYS_MAX as _, TEXT_BYTES_MAX as _,
    TREASURY_AMOUNT_MAX as _, UNCONFIRMED_DEPOSITS_MAX as _, VOTERS_MAX as _,
    WORK_PER_BATCH_MAX as _,
};
use wattle_ledger::log::checkpoint::{
    Checkpoint as _, CheckpointError as _, SignedCheckpointError as _,
};
use wattle_ledger::log::cosignature::{
    Cosignature as _, CosignatureError as _, MAX_TIME as _, message as _,
};
use wattle_ledger::log::difference::{DifferenceError as _, first_difference as _};
use wattle_ledger::log::note::{
    LineError as _, MAX_NOTE_BYTES as _, MAX_SIGNATURES as _, NameError as _, Note as _,
    NoteError as _, NoteSignature as _, NoteVerifyError as _, SignatureType as _, VerifierKey as _,
    VerifierKeyError as _, check_name as _, key_id as _, sign as _,
};
use wattle_ledger::log::policy::{
    BadLine as _, BadLineReason as _, MAX_POLICY_BYTES as _, PARK_GROUP as _, Policy as _,
    PolicyError as _, PolicyGroup as _, PolicyLog as _, PolicyRule as _, PolicyVerdict as _,
    PolicyWitness as _, Threshold as _,
};
use wattle_ledger::log::proof::{
    HashReader as _, LeafHashes as _, LeafMissing as _, ProofError as _, ProveError as _,
    prefix_root as _, prove_consistency as _, prove_inclusion as _, prove_prefix as _, root as _,
    verify_consistency as _, verify_inclusion as _,
};
use wattle_ledger::log::tiles::{
    BoundBundle as _, BoundError as _, BoundTiles as _, ResumeError as _, TILE_WIDTH as _,
    TileBuilder as _, TileError as _, TileFile as _, TileHashes as _, TileKind as _, TilePath as _,
    TilePathError as _, TileReadError as _, UncheckedBundle as _, beginning as _,
    encode_bundle as _, files_of as _, parse_bundle as _, parse_hash_tile as _, partials_of as _,
    truncate as _,
};
use wattle_ledger::log::tlog_proof::{
    TlogProof as _, TlogProofError as _, TlogProofVerifyError as _,
};
use wattle_ledger::log::tree::{
    EMPTY_ROOT as _, HashedLeaf as _, Tree as _, leaf_hash as _, node_hash as _,
};
use wattle_ledger::log::witness::{
    AddCheckpoint as _, Head as _, PROOF_HASHES_MAX as _, REQUEST_BYTES_MAX as _, Refusal as _,
    RequestError as _, judge as _, log_id as _, origin_of as _,
};
use wattle_ledger::log::{
    Checkpoint as _, Cosignature as _, EMPTY_ROOT as _, MAX_LEAF_BYTES as _, MAX_SIZE as _,
    Note as _, NoteSignature as _, Policy as _, PolicyVerdict as _, TileBuilder as _,
    TileFile as _, TileHashes as _, TilePath as _, TlogProof as _, Tree as _, VerifierKey as _,
    leaf_hash as _, node_hash as _,
};
use wattle_ledger::market as _;
use wattle_ledger::membership::{
    CHANGE_DOMAIN as _, CHANGE_MARK as _, ChangeBatch as _, MemberChange as _, Membership as _,
    NodeStanding as _, change_hash as _, policy as _, seal_quorum as _,
};
use wattle_ledger::metering::{
    Amendment as _, BANDS as _, BandWindow as _, BillingRead as _, FLAT_BAND as _,
    IntervalEnergy as _, LoadProfile as _, MeterSetup as _, MeterValues as _, MeteringChange as _,
    MeteringCorrection as _, Revision as _, band_with_hours as _,
};
use wattle_ledger::nodes::{
    MemberChange as _, Membership as _, NodeRecord as _, NodeStanding as _, seal_quorum as _,
};
use wattle_ledger::receipt::{
    Promise as _, PromiseError as _, RECEIPT_DOMAIN as _, RECEIPT_VERSION as _, RECEIPTS_MAX as _,
    Receipt as _, ReceiptBody as _, ReceiptError as _, deadline as _,
};
use wattle_ledger::record::{
    Answer as _, Audience as _, AverageInputs as _, AveragePrice as _, BandNames as _,
    CORRECTION_BYTES_MAX as _, Contact as _, Decision as _, DemandLine as _, DerivedEntry as _,
    LeaseReason as _, Override as _, READING_DAYS as _, RECORD_BYTES_MAX as _, RECORD_EDITION as _,
    Record as _, Request as _, SharedEnergy as _, SharingRule as _, UncitedCorrection as _,
};
use wattle_ledger::recovery::{
    Operation as _, RECOVERY_DOMAIN as _, Record as _, Request as _, Restore as _,
};
use wattle_ledger::registration::{
    AffiliateGroupId as _, BoundaryMeter as _, CarbonFactor as _, DelegationLimits as _,
    MarketMode as _, Meter as _, MeterId as _, MeterKind as _, Metering as _, NodeId as _,
    Participant as _, ParticipantId as _, Point as _, RATIO_MAX as _, Ratio as _,
    Registration as _, Role as _, RuleSet as _, TariffId as _, check_terms as _, is_name as _,
    is_text as _,
};
use wattle_ledger::rejection::Rejection as _;
use wattle_ledger::snapshot::{
    Restoring as _, SNAPSHOT_DOMAIN as _, Snapshot as _, SnapshotError as _, SnapshotHead as _,
};
use wattle_ledger::spot::{SPOT_PRICES_MAX as _, SPOT_TARIFFS_MAX as _, SpotTerms as _};
use wattle_ledger::state::accounts::{Account as _, Accounts as _};
use wattle_ledger::state::affiliates::Affiliates as _;
use wattle_ledger::state::billing::{
    Billing as _, Carried as _, Draft as _, Gap as _, MeterTotal as _, MonthDraft as _,
    MonthStatus as _, PointEnergy as _, PricedEnergy as _, Rehearsal as _, is_night as _,
};
use wattle_ledger::state::boundary::BoundaryMeters as _;
use wattle_ledger::state::bounds::{FloorAndCap as _, PriceBounds as _};
use wattle_ledger::state::browsers::Browsers as _;
use wattle_ledger::state::by_interval::ByInterval as _;
use wattle_ledger::state::certificates::life::{
    CertificateCourse as _, CertificateProgress as _, Holdings as _, Life as _,
    LifecycleTotals as _,
};
use wattle_ledger::state::certificates::month::{
    ClosedMonth as _, Months as _, OpenMonth as _, UNIT_WH as _,
};
use wattle_ledger::state::certificates::storage::Storage as _;
use wattle_ledger::state::certificates::{Bundle as _, Certificates as _};
use wattle_ledger::state::clock::{BLIND_DOMAIN as _, Clock as _, Due as _, TIME_MAX as _};
use wattle_ledger::state::convictions::{
    ConvictedNode as _, Convictions as _, FrozenByEvidence as _, NewConvictions as _, News as _,
    RecordedEvidence as _,
};
use wattle_ledger::state::delegation::{DayUse as _, Delegation as _, Delegations as _};
use wattle_ledger::state::fairness::{Fairness as _, lot as _};
use wattle_ledger::state::foreign::{Contradiction as _, ForeignCheckpoint as _, ForeignLogs as _};
use wattle_ledger::state::groups::{
    GroupedKey as _, Groups as _, OUTCOMES_TOGETHER as _, OwnerRows as _, RowCursor as _,
    Walk as _, day_of as _,
};
use wattle_ledger::state::halt::Halts as _;
use wattle_ledger::state::index::{DayTurnover as _, PriceIndex as _, Turnover as _};
use wattle_ledger::state::joint::{
    BEFORE_DAY_MS as _, DayAheadProgress as _, Joint as _, JointCourse as _, OpenBundle as _,
    joint_auction_due as _,
};
use wattle_ledger::state::journal::{AccountId as _, JournalEntry as _};
use wattle_ledger::state::ledger::{
    Applied as _, BatchRefusal as _, EventOutcome as _, LeavesError as _, Ledger as _,
    OwnError as _, OwnHead as _, SEQUENCES_AHEAD_MAX as _, SignatureCheck as _, Slot as _,
    begins_batch as _,
};
use wattle_ledger::state::members::{Members as _, RegisteredNode as _};
use wattle_ledger::state::modes::Modes as _;
use wattle_ledger::state::months::capacity::Capacity as _;
use wattle_ledger::state::months::grid::{
    GridCosts as _, GridUse as _, Resale as _, ResalePart as _,
};
use wattle_ledger::state::months::{
    ClosedMonth as _, DefaultCover as _, Demand as _, Invoiced as _, MonthAccount as _,
    Months as _, ParkMonth as _,
};
use wattle_ledger::state::orders::{
    Arrival as _, OpenOrder as _, Orders as _, Position as _, Session as _,
};
use wattle_ledger::state::outcomes::{Outcomes as _, RecordedOutcome as _};
use wattle_ledger::state::readings::estimates::{
    Advance as _, Estimated as _, Estimates as _, FREE_INTERVALS as _, MonthGaps as _,
    OpenPart as _,
};
use wattle_ledger::state::readings::registers::{
    Break as _, Breaks as _, MeterBreaks as _, OfMeter as _, Read as _,
};
use wattle_ledger::state::readings::silent::{OverdueMeter as _, Silent as _};
use wattle_ledger::state::readings::{
    ConflictingReadings as _, Energies as _, Frozen as _, Metered as _, Readings as _, Span as _,
};
use wattle_ledger::state::registers::{
    Break as _, Breaks as _, MeterBreaks as _, RATIO_MAX as _, Ratio as _, Read as _,
};
use wattle_ledger::state::registry::boundary::BoundaryMeters as _;
use wattle_ledger::state::registry::leases::Leases as _;
use wattle_ledger::state::registry::members::{Members as _, RegisteredNode as _};
use wattle_ledger::state::registry::recovery::Recovery as _;
use wattle_ledger::state::registry::spot::{Spot as _, SpotPrice as _};
use wattle_ledger::state::registry::tenancy::Tenancy as _;
use wattle_ledger::state::registry::{
    KeyRecord as _, REGISTER_MAX as _, Registry as _, StandingInstruction as _,
};
use wattle_ledger::state::rows::by_interval::ByInterval as _;
use wattle_ledger::state::rows::groups::{
    GroupedKey as _, Groups as _, OUTCOMES_TOGETHER as _, Owned as _, OwnerRows as _, Place as _,
    RowCursor as _, Walk as _, day_of as _,
};
use wattle_ledger::state::rows::table::Table as _;
use wattle_ledger::state::rows::trie::Trie as _;
use wattle_ledger::state::rows::{RowError as _, RowVisitor as _, Rows as _};
use wattle_ledger::state::rules::Rules as _;
use wattle_ledger::state::runs::{
    Course as _, FinalSettlementProgress as _, Runs as _, SettledInput as _, Standing as _,
};
use wattle_ledger::state::schedule::Schedules as _;
use wattle_ledger::state::settlement::Pins as _;
use wattle_ledger::state::snapshot::{
    Restoring as _, SNAPSHOT_DOMAIN as _, Snapshot as _, SnapshotError as _, SnapshotHead as _,
};
use wattle_ledger::state::table::Table as _;
use wattle_ledger::state::table_number::{
    ACCOUNTS as _, ADVANCES as _, AFFILIATES as _, APPROVAL_DEADLINES as _, ARRIVALS as _,
    AWAITING_TRUE_UP as _, BILL_LINES as _, BILLED_ENERGIES as _, BILLING as _, BILLING_READS as _,
    BILLING_TERMS as _, BOUNDARY_METERS as _, BROWSER_KEYS as _, BROWSER_NOTE_TOTAL as _,
    BROWSER_TOTALS as _, BUNDLES as _, CALENDAR_TARIFFS as _, CALENDARS as _, CAPACITY_PRICES as _,
    CERTIFICATE_COURSE as _, CERTIFICATE_HOLDINGS as _, CERTIFICATE_LIVES as _,
    CERTIFICATE_POLICIES as _, CERTIFICATES as _, CLAIMABLE_USE as _, CLIPPED_USE as _, CLOCK as _,
    CLOSED_MONTHS as _, CLOSING_REGISTERS as _, CONTRACTS as _, CONTRADICTIONS as _,
    CONVICTED_KEYS as _, CONVICTED_NODES as _, CORRECTED as _, DAY_TURNOVERS as _,
    DEFAULT_COVERS as _, DEFAULTERS as _, DELEGATION_USES as _, DELEGATIONS as _, DEMANDS as _,
    EDITION as _, ENTERED_DEMANDS as _, EXCUSES as _, EXTERNAL_CERTIFICATES as _, FACTORS as _,
    FAIRNESS as _, FINAL_ENERGIES as _, FINAL_RUN as _, FOLLOWED_LOGS as _,
    FOREIGN_CHECKPOINTS as _, FROZEN_KEYS as _, GAP_ENERGIES as _, GAPS_SETTLED as _,
    GRID_LINES as _, GRID_TERMS as _, GRID_USES as _, HALTS as _, IDENTIFIERS as _,
    INCLUSIVE_FROM as _, INSTRUCTIONS as _, INTERVAL_ENERGIES as _, INVOICES as _,
    JOINT_COURSE as _, KEPT_SEQUENCES as _, KEYS as _, KEYS_FROZEN_BY_EVIDENCE as _,
    LATE_CONNECTIONS as _, LEASE_RULES as _, LEASES as _, MARKET_MODES as _, MEMBERSHIP as _,
    METER_POINTS as _, METER_SETUPS as _, METERS as _, MONTH_ACCOUNTS as _, MONTH_CLOSE as _,
    MONTH_LOCK as _, MONTH_TERMS as _, NODE_STANDINGS as _, NOTE_LIMITS_FROM as _,
    OPEN_INCOME as _, OPEN_MONTHS as _, OPEN_UTILITY_BILLS as _, ORDER_MINIMUMS as _, ORDERS as _,
    OUTCOMES as _, PARK_MONTHS as _, PARK_PINS as _, PARTICIPANTS as _, PENDING_NOTES as _,
    POINT_ENDS as _, POINT_PINS as _, POINTS as _, POSITIONS as _, PRICE_BOUNDS as _,
    PRICE_COVERS as _, PRICE_INDEX as _, READINGS as _, RECENT_DEPOSITS as _,
    RECOVERY_RECORDS as _, REGISTER_BREAKS as _, REGISTERED_NODES as _, REGISTERS_FROM as _,
    RESALE_PARTS as _, RESALES as _, RESOLD_ENERGIES as _, RESOLD_TRUE_UPS as _, REVISED as _,
    ROLLED_UP_MONTHS as _, SCALED_USE as _, SCHEDULES as _, SESSIONS as _, SETTLED_INPUTS as _,
    SPOT_PRICES as _, SPOT_TERMS as _, STORAGE_LOTS as _, SUB_METER_SUMS as _,
    SUPERSEDED_SUPPLIES as _, SUPPLY_CONTRACTS as _, SUPPLY_REVISIONS as _, TARIFFS as _,
    TERMS as _, TRACE_TERMS as _, UNCLAIMED_USE as _, UNCONFIRMED_DEPOSITS as _,
    UNCONFIRMED_NOTES as _, UNMOVED_CERTIFICATES as _, UNSEPARATED_POINTS as _, USAGE_RATES as _,
};
use wattle_ledger::state::tenancy::Tenancy as _;
use wattle_ledger::state::trading::Trading as _;
use wattle_ledger::state::trading::affiliates::Affiliates as _;
use wattle_ledger::state::trading::bounds::{FloorAndCap as _, PriceBounds as _};
use wattle_ledger::state::trading::delegation::{
    DayUse as _, Delegation as _, Delegations as _, day_of as _,
};
use wattle_ledger::state::trading::halt::Halts as _;
use wattle_ledger::state::trading::modes::Modes as _;
use wattle_ledger::state::trading::price_index::{
    DayTurnover as _, PriceIndex as _, Turnover as _,
};
use wattle_ledger::state::trading::schedule::Schedules as _;
use wattle_ledger::state::trie::Trie as _;
use wattle_ledger::state::{
    State as _, affiliates as _, boundary as _, bounds as _, by_interval as _, delegation as _,
    groups as _, halt as _, index as _, members as _, modes as _, schedule as _, table as _,
    tenancy as _, trie as _,
};
use wattle_ledger::supply::{SupplyContract as _, SupplyOffer as _, SupplyShare as _};
use wattle_ledger::trace::{OWN_POINTS_MAX as _, TraceTerms as _};
use wattle_ledger::verify::claim::{
    Claim as _, Difference as _, Finding as _, Report as _, Status as _, Unlinked as _,
};
use wattle_ledger::verify::collector::MonthCollector as _;
use wattle_ledger::verify::content::{
    Changed as _, ContentMismatch as _, check as _, check_from as _, check_part as _,
};
use wattle_ledger::verify::corrections::BillingRecord as _;
use wattle_ledger::verify::coverage::{CompleteFrom as _, Coverage as _, Stage as _};
use wattle_ledger::verify::cut::{
    CutAt as _, CutError as _, MonthPart as _, SealAt as _, Sink as _, cut as _, cut_month as _,
    find_month as _, find_seal as _,
};
use wattle_ledger::verify::deliveries::{Deliveries as _, Invoiced as _};
use wattle_ledger::verify::directory::Directory as _;
use wattle_ledger::verify::entries::{
    AdjustedInterval as _, AdjustedPoint as _, Entries as _, EntriesError as _, IndexedEntry as _,
    IntervalLeaves as _, SettledInterval as _, SettledIntervals as _, SettledPoint as _,
    genesis as _, settled_interval as _,
};
use wattle_ledger::verify::explain::{
    Adjustment as _, Amount as _, Auction as _, Basis as _, Before as _, Continuous as _,
    Correction as _, Delivery as _, ExplainError as _, Explanation as _, Fate as _, FillUsed as _,
    InitialSettlement as _, Issued as _, MarketUsed as _, MeterChange as _, MeterUsed as _,
    OrderOutcome as _, OrderUsed as _, RegisterRead as _, Restart as _, RestartKind as _,
    TermsUsed as _, explain as _, explain_from as _,
};
use wattle_ledger::verify::green_trace::{
    Declared as _, GreenTrace as _, OpeningStocks as _, ParkUse as _, PointUse as _,
};
use wattle_ledger::verify::green_use::{
    Elsewhere as _, GreenUse as _, OtherCertificates as _, Use as _,
};
use wattle_ledger::verify::named::{
    AttributedEntry as _, EntryParty as _, Named as _, Whom as _, attribute_entry as _, named as _,
};
use wattle_ledger::verify::opening::Opening as _;
use wattle_ledger::verify::over_issued::OverIssued as _;
use wattle_ledger::verify::prefix::verify_prefix as _;
use wattle_ledger::verify::promise::{
    JudgeError as _, Recorded as _, RecordedEvent as _, Verdict as _, Void as _, VoidReason as _,
    judge as _,
};
use wattle_ledger::verify::reason::Reason as _;
use wattle_ledger::verify::recovery::{
    Discarded as _, Lineage as _, Recovered as _, contains as _, discards as _,
    precedes_restore as _,
};
use wattle_ledger::verify::resume::{
    Reading as _, ResumeFileError as _, Resumed as _, VERIFIED_DOMAIN as _, write as _,
};
use wattle_ledger::verify::source::Source as _;
use wattle_ledger::verify::start::{
    START_FILE as _, STATE_PIECE_BYTES as _, StartProof as _, files_from as _, is_cut as _,
    path_in_log as _, prove_last as _, read_state as _, state_path as _,
};
use wattle_ledger::verify::summary::{
    BundlesSummary as _, ClearingSummary as _, Convicted as _, ConvictionSummary as _,
    ParticipantSummary as _, Summary as _,
};
use wattle_ledger::verify::surveillance::{
    Concentration as _, Conduct as _, FarPrice as _, Influence as _, LATE_MS as _,
    REPEATED_MIN as _, Repeated as _, RepeatedWithdrawals as _, SelfDealing as _, Share as _,
    ShortSeller as _, Surveillance as _, SurveillanceError as _, TakenBack as _, UnbackedPair as _,
    WithdrawnOrder as _, surveillance as _,
};
use wattle_ledger::verify::view::{
    AnyEntries as _, OwnKey as _, ViewEntries as _, ViewReport as _, any_entries as _,
    is_view as _, verify_view as _,
};
use wattle_ledger::verify::voters::{
    VoterReport as _, VoterStep as _, with_witnesses as _, witnesses_of as _,
};
use wattle_ledger::verify::what_if::{
    AccountComparison as _, Change as _, Compared as _, Period as _, Retail as _, WhatIf as _,
    WhatIfError as _, what_if as _,
};
use wattle_ledger::verify::witnessed::{
    CLAIM as _, IndependentCheckpoint as _, Seen as _, View as _, compare as _,
};
use wattle_ledger::verify::{
    Options as _, Progress as _, Verified as _, verify as _, verify_collected as _,
    verify_month as _, verify_with as _,
};
use wattle_ledger::view::{
    EntryAudience as _, HEADER_BYTES_MAX as _, HEADER_PATH as _, Header as _, HeaderError as _,
    Made as _, MakeError as _, PART_BYTES_MAX as _, PartError as _, PartWriter as _, Record as _,
    Registry as _, Whose as _, WrittenView as _, gather as _, make as _, parse_part as _,
    part_path as _,
};
use wattle_ledger::yearly::{YearlyInput as _, check_declared as _};
