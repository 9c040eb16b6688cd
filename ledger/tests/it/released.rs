//! Every public path of the first released version (commit 7532650) still leads to its item.
#![allow(unused_imports)]

mod batch {
    use wattle_ledger::batch::{
        BATCH_DOMAIN, Batch, BatchError, EVENTS_DOMAIN, HeaderBody, SignedHeader, events_hash,
    };
}
mod billing {
    use wattle_ledger::billing::{BILL_AMOUNT_MAX, MonthCloseTerms, UtilityBill};
}
mod certificate {
    use wattle_ledger::certificate::{
        CancelItem, CancelPurpose, CertificateFact, CertificateId, CertificatePolicy, ExternalLink,
        LocalMonth, RollUp, TransferItem, Withdrawal,
    };
}
mod codec {
    use wattle_ledger::codec::{CodecError, decode, decode_within, encode, encode_onto};
}
mod derived {
    use wattle_ledger::derived::{AveragePrice, BundleState, Fact, JointInterval, Run, TradeRole};
}
mod entry {
    use wattle_ledger::entry::{Dropped, Entry};
}
mod event {
    use wattle_ledger::event::{
        Action, DELEGATION_DOMAIN, EVENT_DOMAIN, EVENT_VERSION, EventBody, OrderChange, OrderId,
        OrderItem, OrderWithMinimum, ROTATION_DOMAIN, Reading, ScheduleEntry, SignedEvent,
        delegation_message, event_hash, rotation_message,
    };
}
mod evidence {
    use wattle_ledger::evidence::{
        Contradiction, EVIDENCE_MAGIC, Evidence, EvidenceError, Head, RegistrationError, Signer,
        Subject, Verdict,
    };
}
mod genesis {
    use wattle_ledger::genesis::{GENESIS_DOMAIN, Genesis, GenesisBody, GenesisError, NodeRecord};
}
mod hash {
    use wattle_ledger::hash::{Hash, RunningHash, sha256, sha256_pair};
}
mod hex {
    use wattle_ledger::hex::{HexError, decode, decode_array, encode};
}
mod journal {
    use wattle_ledger::journal::{AccountId, JournalEntry};
}
mod keys {
    use wattle_ledger::keys::{
        DecodedKey, KeyError, PublicKey, Signature, SignatureError, SigningKey,
    };
}
mod keys_together {
    use wattle_ledger::keys::together::{Check, verify_batch};
}
mod ledger {
    use wattle_ledger::ledger::{
        Applied, BatchRefusal, EventOutcome, LeavesError, Ledger, OwnError, OwnHead,
        SEQUENCES_AHEAD_MAX, SignatureCheck, Slot, begins_batch,
    };
}
mod limits {
    use wattle_ledger::limits::{
        AFFILIATES_MAX, BATCH_BYTES_MAX, BATCH_EVENTS_MAX, BOOK_ORDERS_MAX, BOUNDARY_METERS_MAX,
        BUNDLES_PER_PARTICIPANT_MAX, CERTIFICATE_LIFE_INTERVALS_MAX, CERTIFICATE_POLICIES_MAX,
        CONVICTIONS_PER_KEY_MAX, DECODE_BYTES_MAX, DELEGATED_POINTS_MAX,
        DELEGATES_PER_PARTICIPANT_MAX, DUE_PER_BATCH_MAX, EVENT_BYTES_MAX,
        EVENTS_PER_KEY_AND_HOUR_MAX, EVIDENCE_BYTES_MAX, EVIDENCE_RECORDED_BYTES_MAX,
        EVIDENCE_REGISTRATIONS_MAX, FOLLOWED_LOGS_MAX, FOLLOWED_POLICY_BYTES_MAX,
        FOREIGN_NOTE_BYTES_MAX, GAP_INTERVALS_MAX, HALTS_MAX, HOLDERS_PER_CERTIFICATE_MAX,
        ITEMS_MAX, LEAF_BYTES_MAX, LOT_AGE_INTERVALS_MAX, MARKET_MODES_MAX, MEMBERS_MAX,
        MINIMUM_ORDERS_PER_INTERVAL_MAX, NAME_BYTES_MAX, NODES_MAX,
        OPEN_ORDERS_PER_PARTICIPANT_MAX, ORDER_HORIZON_INTERVALS, OUTCOMES_PER_KEY_MAX,
        READING_AGE_INTERVALS_MAX, REGISTRATIONS_MAX, RESTORED_LEAVES_MAX, RETENTION_INTERVALS,
        SCHEDULE_ENTRIES_MAX, SEAL_INTERVAL_MS, SNAPSHOT_BYTES_MAX, TREASURY_AMOUNT_MAX,
        VOTERS_MAX,
    };
}
mod log {
    use wattle_ledger::log::{
        Checkpoint, Cosignature, EMPTY_ROOT, MAX_LEAF_BYTES, MAX_SIZE, Note, NoteSignature, Policy,
        PolicyVerdict, TileBuilder, TileFile, TileHashes, TilePath, TlogProof, Tree, VerifierKey,
        leaf_hash, node_hash,
    };
}
mod log_checkpoint {
    use wattle_ledger::log::checkpoint::{Checkpoint, CheckpointError, SignedCheckpointError};
}
mod log_cosignature {
    use wattle_ledger::log::cosignature::{Cosignature, CosignatureError, MAX_TIME, message};
}
mod log_difference {
    use wattle_ledger::log::difference::{DifferenceError, first_difference};
}
mod log_note {
    use wattle_ledger::log::note::{
        LineError, MAX_NOTE_BYTES, MAX_SIGNATURES, NameError, Note, NoteError, NoteSignature,
        NoteVerifyError, SignatureType, VerifierKey, VerifierKeyError, check_name, key_id, sign,
    };
}
mod log_policy {
    use wattle_ledger::log::policy::{
        BadLine, BadLineReason, MAX_POLICY_BYTES, PARK_GROUP, Policy, PolicyError, PolicyGroup,
        PolicyLog, PolicyRule, PolicyVerdict, PolicyWitness, Threshold,
    };
}
mod log_proof {
    use wattle_ledger::log::proof::{
        HashReader, LeafHashes, LeafMissing, ProofError, ProveError, prefix_root,
        prove_consistency, prove_inclusion, prove_prefix, root, verify_consistency,
        verify_inclusion,
    };
}
mod log_tiles {
    use wattle_ledger::log::tiles::{
        BoundBundle, BoundError, BoundTiles, ResumeError, TILE_WIDTH, TileBuilder, TileError,
        TileFile, TileHashes, TileKind, TilePath, TilePathError, TileReadError, UncheckedBundle,
        encode_bundle, files_of, parse_bundle, parse_hash_tile, partials_of, truncate,
    };
}
mod log_tlog_proof {
    use wattle_ledger::log::tlog_proof::{TlogProof, TlogProofError, TlogProofVerifyError};
}
mod log_tree {
    use wattle_ledger::log::tree::{EMPTY_ROOT, Tree, leaf_hash, node_hash};
}
mod log_witness {
    use wattle_ledger::log::witness::{
        AddCheckpoint, Head, PROOF_HASHES_MAX, REQUEST_BYTES_MAX, Refusal, RequestError, judge,
        log_id, origin_of,
    };
}
mod membership {
    use wattle_ledger::membership::{
        CHANGE_DOMAIN, CHANGE_MARK, ChangeBatch, MemberChange, Membership, NodeStanding,
        change_hash, policy, seal_quorum,
    };
}
mod receipt {
    use wattle_ledger::receipt::{
        Promise, PromiseError, RECEIPT_DOMAIN, RECEIPT_VERSION, RECEIPTS_MAX, Receipt, ReceiptBody,
        ReceiptError, deadline,
    };
}
mod registration {
    use wattle_ledger::registration::{
        AffiliateGroupId, BoundaryMeter, CarbonFactor, DelegationLimits, MarketMode, Meter,
        MeterId, MeterKind, Metering, NodeId, Participant, ParticipantId, Point, Role, RuleSet,
        TariffId, check_terms, is_name,
    };
}
mod snapshot {
    use wattle_ledger::snapshot::{
        Restoring, SNAPSHOT_DOMAIN, Snapshot, SnapshotError, SnapshotHead,
    };
}
mod state {
    use wattle_ledger::state::State;
}
mod state_table_number {
    use wattle_ledger::state::table_number::{
        ACCOUNTS, AFFILIATES, ARRIVALS, BOUNDARY_METERS, BUNDLES, CERTIFICATE_COURSE,
        CERTIFICATE_HOLDINGS, CERTIFICATE_LIVES, CERTIFICATE_POLICIES, CERTIFICATES, CLOCK,
        CLOSED_MONTHS, CONTRADICTIONS, CONVICTED_KEYS, CONVICTED_NODES, CORRECTED, DAY_TURNOVERS,
        DEFAULT_COVERS, DEFAULTERS, DELEGATION_USES, DELEGATIONS, DEMANDS, EXTERNAL_CERTIFICATES,
        FACTORS, FINAL_RUN, FOLLOWED_LOGS, FOREIGN_CHECKPOINTS, FROZEN_KEYS, HALTS, INSTRUCTIONS,
        INVOICES, JOINT_COURSE, KEYS, KEYS_FROZEN_BY_EVIDENCE, MARKET_MODES, MEMBERSHIP,
        METER_POINTS, METERS, MONTH_ACCOUNTS, MONTH_CLOSE, MONTH_TERMS, NODE_STANDINGS,
        OPEN_MONTHS, ORDER_MINIMUMS, ORDERS, OUTCOMES, PARK_MONTHS, PARK_PINS, PARTICIPANTS,
        POINT_ENDS, POINT_PINS, POINTS, POSITIONS, PRICE_BOUNDS, PRICE_INDEX, READINGS,
        REGISTER_BREAKS, REGISTERED_NODES, ROLLED_UP_MONTHS, SCHEDULES, SESSIONS, SETTLED_INPUTS,
        STORAGE_LOTS, TARIFFS, TERMS, UNCLAIMED_USE,
    };
}
mod state_accounts {
    use wattle_ledger::state::accounts::{Account, Accounts};
}
mod state_affiliates {
    use wattle_ledger::state::affiliates::Affiliates;
}
mod state_boundary {
    use wattle_ledger::state::boundary::BoundaryMeters;
}
mod state_bounds {
    use wattle_ledger::state::bounds::{FloorAndCap, PriceBounds};
}
mod state_by_interval {
    use wattle_ledger::state::by_interval::ByInterval;
}
mod state_certificates {
    use wattle_ledger::state::certificates::{Bundle, Certificates};
}
mod state_certificates_life {
    use wattle_ledger::state::certificates::life::{
        CertificateProgress, Holdings, LifecycleTotals,
    };
}
mod state_certificates_month {
    use wattle_ledger::state::certificates::month::{ClosedMonth, Months, OpenMonth, UNIT_WH};
}
mod state_certificates_storage {
    use wattle_ledger::state::certificates::storage::Storage;
}
mod state_clock {
    use wattle_ledger::state::clock::{BLIND_DOMAIN, Clock, Due, TIME_MAX};
}
mod state_convictions {
    use wattle_ledger::state::convictions::{
        ConvictedNode, Convictions, FrozenByEvidence, NewConvictions, RecordedEvidence,
    };
}
mod state_delegation {
    use wattle_ledger::state::delegation::{DayUse, Delegation, Delegations};
}
mod state_foreign {
    use wattle_ledger::state::foreign::{Contradiction, ForeignCheckpoint, ForeignLogs};
}
mod state_groups {
    use wattle_ledger::state::groups::{
        GroupedKey, Groups, OUTCOMES_TOGETHER, OwnerRows, RowCursor, Walk, day_of,
    };
}
mod state_halt {
    use wattle_ledger::state::halt::Halts;
}
mod state_index {
    use wattle_ledger::state::index::{DayTurnover, PriceIndex, Turnover};
}
mod state_joint {
    use wattle_ledger::state::joint::{
        BEFORE_DAY_MS, DayAheadProgress, Joint, OpenBundle, joint_auction_due,
    };
}
mod state_members {
    use wattle_ledger::state::members::{Members, RegisteredNode};
}
mod state_modes {
    use wattle_ledger::state::modes::Modes;
}
mod state_months {
    use wattle_ledger::state::months::{
        ClosedMonth, DefaultCover, Demand, Invoiced, MonthAccount, Months, ParkMonth,
    };
}
mod state_orders {
    use wattle_ledger::state::orders::{Arrival, OpenOrder, Orders, Position, Session};
}
mod state_outcomes {
    use wattle_ledger::state::outcomes::{Outcomes, RecordedOutcome};
}
mod state_readings {
    use wattle_ledger::state::readings::{ConflictingReadings, Energies, Metered, Readings};
}
mod state_registers {
    use wattle_ledger::state::registers::{Break, Breaks, MeterBreaks, RATIO_MAX, Ratio, Read};
}
mod state_registry {
    use wattle_ledger::state::registry::{KeyRecord, REGISTER_MAX, Registry, StandingInstruction};
}
mod state_rows {
    use wattle_ledger::state::rows::{RowError, RowVisitor, Rows};
}
mod state_runs {
    use wattle_ledger::state::runs::{FinalSettlementProgress, Runs, SettledInput, Standing};
}
mod state_schedule {
    use wattle_ledger::state::schedule::Schedules;
}
mod state_settlement {
    use wattle_ledger::state::settlement::Pins;
}
mod state_table {
    use wattle_ledger::state::table::Table;
}
mod state_tenancy {
    use wattle_ledger::state::tenancy::Tenancy;
}
mod state_trading {
    use wattle_ledger::state::trading::Trading;
}
mod state_trie {
    use wattle_ledger::state::trie::Trie;
}
mod verify {
    use wattle_ledger::verify::{Options, Progress, Verified, verify, verify_with};
}
mod verify_claim {
    use wattle_ledger::verify::claim::{Claim, Finding, Report, Status};
}
mod verify_cut {
    use wattle_ledger::verify::cut::{CutAt, CutError, SealAt, Sink, cut, find_seal};
}
mod verify_directory {
    use wattle_ledger::verify::directory::Directory;
}
mod verify_entries {
    use wattle_ledger::verify::entries::{
        AdjustedInterval, AdjustedPoint, Entries, EntriesError, IndexedEntry, IntervalLeaves,
        SettledInterval, SettledIntervals, SettledPoint, genesis, settled_interval,
    };
}
mod verify_explain {
    use wattle_ledger::verify::explain::{
        Adjustment, Amount, Auction, Basis, Continuous, Correction, Delivery, ExplainError,
        Explanation, FillUsed, InitialSettlement, Issued, MeterChange, MeterUsed, OrderOutcome,
        OrderUsed, RegisterRead, Restart, RestartKind, TermsUsed, explain,
    };
}
mod verify_green_use {
    use wattle_ledger::verify::green_use::{GreenUse, OtherCertificates, Use};
}
mod verify_promise {
    use wattle_ledger::verify::promise::{JudgeError, RecordedEvent, Verdict, VoidReason, judge};
}
mod verify_resume {
    use wattle_ledger::verify::resume::{
        Reading, ResumeFileError, Resumed, VERIFIED_DOMAIN, write,
    };
}
mod verify_source {
    use wattle_ledger::verify::source::Source;
}
mod verify_start {
    use wattle_ledger::verify::start::{
        START_FILE, STATE_PIECE_BYTES, StartProof, files_from, is_cut, prove_last, state_path,
    };
}
mod verify_summary {
    use wattle_ledger::verify::summary::{
        BundlesSummary, ClearingSummary, Convicted, ConvictionSummary, ParticipantSummary, Summary,
    };
}
mod verify_surveillance {
    use wattle_ledger::verify::surveillance::{
        Concentration, Conduct, Influence, LATE_MS, REPEATED_MIN, RepeatedWithdrawals, SelfDealing,
        Share, Surveillance, SurveillanceError, surveillance,
    };
}
mod verify_view {
    use wattle_ledger::verify::view::{OwnKey, ViewEntries, ViewReport, is_view, verify_view};
}
mod verify_voters {
    use wattle_ledger::verify::voters::{VoterReport, VoterStep};
}
mod verify_what_if {
    use wattle_ledger::verify::what_if::{
        AccountComparison, Change, Period, Retail, WhatIf, WhatIfError, what_if,
    };
}
mod verify_witnessed {
    use wattle_ledger::verify::witnessed::{CLAIM, IndependentCheckpoint, View, compare};
}
mod view {
    use wattle_ledger::view::{
        EntryAudience, HEADER_BYTES_MAX, HEADER_PATH, Header, HeaderError, MakeError,
        PART_BYTES_MAX, PartError, PartWriter, Record, Registry, WrittenView, gather, make,
        parse_part, part_path,
    };
}
