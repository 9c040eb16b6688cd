//! Rejection codes: stable numbers, each with a name and a message.
//!
//! Numbers are recorded in leaves and never change their meaning. 1 to 99 leave **no leaf** (the
//! event cannot be attributed to a key in good standing); 100 and above are recorded.

use wattle_market::book::Refusal;

macro_rules! rejections {
    ($($code:literal $variant:ident $name:literal $sentence:literal;)*) => {
        /// A rule's refusal.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Rejection {
            $(#[doc = $sentence] $variant,)*
        }

        impl Rejection {
            /// All of them, in the order of their numbers.
            pub const ALL: &'static [Rejection] = &[$(Rejection::$variant,)*];

            /// The stable number.
            pub fn code(self) -> u16 {
                match self { $(Rejection::$variant => $code,)* }
            }

            /// The stable name, in snake case.
            pub fn name(self) -> &'static str {
                match self { $(Rejection::$variant => $name,)* }
            }

            /// What happened and what to do next.
            pub fn sentence(self) -> &'static str {
                match self { $(Rejection::$variant => $sentence,)* }
            }

            /// The refusal with this number.
            pub fn from_code(code: u16) -> Option<Rejection> {
                match code { $($code => Some(Rejection::$variant),)* _ => None }
            }
        }
    };
}

rejections! {
    1 MalformedEvent "malformed_event" "The submission is not a valid signed event (format version 0); upgrade the client and try again.";
    2 EventTooLarge "event_too_large" "The submission exceeds 60,000 bytes; split it into smaller submissions.";
    3 BadSignature "bad_signature" "The signature is not valid for this park; check the client's park ID and signing key.";
    4 UnknownKey "unknown_key" "The signing key is not registered; ask the park's registrar to add it.";
    5 KeyRevoked "key_revoked" "The signing key has been revoked; use its replacement or ask the registrar to register a new key.";
    6 WrongSequence "wrong_sequence" "The sequence number is not the next one for this key; fetch the next sequence number and sign again.";
    7 SequenceUsed "sequence_used" "This key has already used the sequence number for a different event; use each key from only one process, or rotate the key.";
    8 QuotaExceeded "quota_exceeded" "This key has reached its hourly submission limit; wait until the next hour, and combine items into fewer submissions.";
    9 OutcomeForgotten "outcome_forgotten" "The result of this submission is too old to be returned; look it up in the ledger.";
    10 NodesTooOld "nodes_too_old" "Some nodes do not support this operation yet; ask the operator to upgrade wattled on every node, then try again.";
    11 KeyExpired "key_expired" "This key has expired; ask for a new invitation.";

    100 NotAllowed "not_allowed" "This key is not authorized for the operation; use a key with the required role.";
    101 ListEmpty "list_empty" "The list is empty; submit at least one item.";
    102 ListTooLong "list_too_long" "The list has more than 1,000 items; split it into smaller submissions.";
    103 BadName "bad_name" "Invalid name, reason or reference; use 1 to 256 bytes (64 if the fairness rules are not active), without leading or trailing spaces or invisible characters.";
    104 NameTaken "name_taken" "The name is already in use; choose a different name.";
    105 IdTaken "id_taken" "The ID is already in use; choose an unused ID.";
    106 RegistryFull "registry_full" "The registry has reached its limit of 10,000 records of this type; use an existing record.";
    107 UnknownParticipant "unknown_participant" "Participant not found; check the ID or register the participant first.";
    108 UnknownPoint "unknown_point" "Metering point not found; check the ID in the registry.";
    109 UnknownMeter "unknown_meter" "Meter not found; check the ID in the registry.";
    110 UnknownTariff "unknown_tariff" "No tariff with this ID is effective in the interval; set the tariff first.";
    111 KeyRefused "key_refused" "The public key is invalid or cryptographically weak; generate a new key.";
    112 KeyTaken "key_taken" "The key is already registered; generate a separate key for each role.";
    113 KeyUnknown "key_unknown" "The specified key is not registered; check it against the registered keys.";
    114 KeyAlreadyRevoked "key_already_revoked" "The key has already been revoked; no action is needed.";
    115 LastRegistrar "last_registrar" "The last registrar key cannot be revoked; rotate it instead.";
    116 BadRotationProof "bad_rotation_proof" "The key rotation has no valid signature from the new key; sign it with both the old and new keys.";
    117 GateClosed "gate_closed" "Gate closure for this interval has passed; choose a later interval.";
    118 TariffInvalid "tariff_invalid" "The tariff is incomplete or has a price out of range; cover every month and time of day with prices of 0 to 100 CNY/kWh.";
    119 TermsInvalid "terms_invalid" "Invalid park prices; use 0 to 100 CNY/kWh, with an export price no higher than the feed-in price.";
    120 FactorInvalid "factor_invalid" "Invalid emission factor; use a name and source of 1 to 64 bytes each and a value of at most 10 kg of CO2 per kWh.";
    121 RatingInvalid "rating_invalid" "The power must be greater than zero; enter the nameplate rating or contracted capacity.";
    122 RegisterInvalid "register_invalid" "The register reading is negative or too large (2^53 Wh or more); check the value and unit.";
    123 MeterKindTaken "meter_kind_taken" "The metering point already has a meter of this type; choose another type or replace the existing meter.";
    124 MeteringMismatch "metering_mismatch" "The meter type does not match the point's metering method; use either connection meters or a load meter, as registered for the point.";

    125 RulesActive "rules_active" "These rules have already been activated and their start cannot be changed; no action is needed.";
    126 KeyNotFrozen "key_not_frozen" "The key is not frozen; no action is needed.";
    127 RatioInvalid "ratio_invalid" "Invalid transformer ratio; enter the nameplate ratio, with a numerator and denominator of 1 to 100,000.";
    128 CalendarInvalid "calendar_invalid" "Invalid holiday calendar; list valid dates of that year in order, each once, as either a holiday or a working weekend day.";
    129 SpotTermsInvalid "spot_terms_invalid" "The spot pricing formulas give a price out of range or allow energy to be resold to the grid at a profit; correct the formulas.";
    130 AffiliatesInvalid "affiliates_invalid" "Invalid affiliate group; list 2 to 64 participants in ascending ID order who are not in another group, or none to dissolve the group.";
    131 HaltInvalid "halt_invalid" "The trading halt ends before it starts, or 64 halts already exist; correct the period or resume trading first.";
    132 NotHalted "not_halted" "Trading is not halted in or after this interval; no action is needed.";
    133 PriceBoundsInvalid "price_bounds_invalid" "Invalid price limits; use 0 to 100 CNY/kWh, with the floor no higher than the cap.";
    134 PointCommitted "point_committed" "The metering point has orders or trades in or after this interval; close it later, or ask the tenant to cancel open orders.";
    135 LaterAssignment "later_assignment" "The meter already has a later reassignment; enter reassignments in chronological order.";
    136 PointNotEnded "point_not_ended" "Reassigning the meter would leave an active metering point without it; close that point first.";
    137 MeterSilent "meter_silent" "The meter has not reported for a day, so the new tenant could be billed for the previous tenant's usage; submit a current reading first.";
    138 ExcuseInvalid "excuse_invalid" "Invalid period for excusing missing readings; choose 15 minutes to 31 days during which the fairness rules were active.";
    139 FairnessMissing "fairness_missing" "Spot pricing requires the fairness rules; activate them first.";
    140 DelegationInvalid "delegation_invalid" "Invalid delegation; specify 1 to 64 metering points in ascending ID order, positive energy limits, a non-negative spending limit and an end after the start.";
    141 BadDelegationProof "bad_delegation_proof" "The delegation has no valid signature from the delegate key; sign it with that key as well.";
    142 TooManyDelegates "too_many_delegates" "You have reached the limit of 256 delegate keys, including expired ones; use an active delegate key or your tenant key.";
    143 ScheduleInvalid "schedule_invalid" "Invalid surplus pool schedule; use at most 32 entries, each with at least one day of the week and a time range within the day.";

    144 SpotPricesInvalid "spot_prices_invalid" "Invalid spot prices; submit 1 to 2,976 prices within the spot floor and cap, only for intervals that use spot pricing.";
    145 SpotPricesEarly "spot_prices_early" "Actual spot prices cannot be recorded before their intervals end; submit estimates or wait.";
    146 CapacityInvalid "capacity_invalid" "Invalid capacity charge settings; use a positive capacity, a capacity price of 0 to 1,000 CNY/kW, a grid fee of 0 to 100 CNY/kWh and a load factor of 0 to 100%.";
    147 ContractInvalid "contract_invalid" "The contracted capacity cannot change on this date; use the point's start or the first of a month, no earlier than the last change, and twelve months after it for a reduction.";
    148 TraceInvalid "trace_invalid" "Invalid green energy allocation settings; use a battery efficiency of 0.01 to 100% and at most 1,000 registered metering points in ascending ID order.";
    149 GridTermsInvalid "grid_terms_invalid" "Invalid tiered pricing; use at most 8 tiers with increasing thresholds (0 to 2^53 Wh), surcharges of 0.000001 to 100 CNY/kWh and a resale markup cap of 0 to 100%.";
    150 MarketInUse "market_in_use" "There are open orders or trades in or after this interval; change the market mode from a later interval.";
    151 TooManyModes "too_many_modes" "The limit of 64 current or scheduled market mode changes has been reached; wait until one has been superseded.";
    152 DeclarationInvalid "declaration_invalid" "Invalid annual declaration; use a year from 2000 to 2999 and a value from 0 to 2^53, and check the unit.";
    155 NotStartOfDay "not_start_of_day" "These rules must take effect at the start of a day; choose 00:00 local time.";
    160 CertificatesInactive "certificates_inactive" "Park certificate rules are not active in this interval; choose a later interval or ask the registrar to activate them.";
    161 CertificatePolicyInvalid "certificate_policy_invalid" "Invalid certificate policy; use a battery efficiency of 0.01 to 100% and keep at most 64 current or scheduled policies.";
    165 BoundaryKind "boundary_kind" "Invalid type for a main meter; choose import or export.";
    166 TooManyBoundaryMeters "too_many_boundary_meters" "The park has reached the limit of 16 main meters; replace an existing one instead.";

    167 FinalRunsMissing "final_runs_missing" "These rules require final settlement, which is not active in this interval; activate final settlement first.";
    168 MonthTermsMissing "month_terms_missing" "No month close terms are set for this interval; set the demand price, fixed fee and VAT rate first.";
    169 MonthTermsInvalid "month_terms_invalid" "Invalid month close terms; use a demand price of 0 to 1,000 CNY/kW, a fixed fee of 0 to 1,000,000 CNY and a VAT rate of 0 to 100%.";

    170 NodeIdInvalid "node_id_invalid" "Invalid node ID; use a number from 1 to 2^53.";
    171 NodeIdTaken "node_id_taken" "This node ID has already been used and cannot be reused; choose a new ID.";
    172 TooManyNodes "too_many_nodes" "The park has reached its limit of 64 current nodes or 1,024 nodes ever registered; if it has 64 nodes, remove one first.";
    173 UnknownNode "unknown_node" "Node not found; check the ID or register the node first.";
    174 NodeRemoved "node_removed" "The node has been permanently removed; register it again with a new ID and new keys.";
    175 StandingUnchanged "standing_unchanged" "The node already has this membership status; no action is needed.";
    176 LastVoter "last_voter" "The last voting node cannot be removed or demoted; promote another node first.";
    177 TooManyVoters "too_many_voters" "The park has reached the limit of seven voting nodes; remove or demote one first.";
    180 LogPolicyInvalid "log_policy_invalid" "The trust policy is invalid, or the park already follows 64 ledgers; use the other park's published policy (one ledger, a cosigner quorum, at most 16,384 bytes).";
    181 CheckpointRefused "checkpoint_refused" "The checkpoint exceeds 8,192 bytes, is not from a followed ledger or does not satisfy its trust policy; download it again.";
    182 CheckpointNotNewer "checkpoint_not_newer" "A checkpoint of this size or larger is already recorded; submit a newer one.";
    183 CheckpointInconsistent "checkpoint_inconsistent" "The proof does not link the last recorded checkpoint to this one; regenerate it from the recorded size, and keep the checkpoint as evidence if that fails.";

    185 EvidenceTooLarge "evidence_too_large" "The evidence exceeds 57,344 bytes and cannot be recorded; keep the file, which can be verified on its own.";
    186 EvidenceProvesNothing "evidence_proves_nothing" "The file is not valid evidence of double-signing in this park; check it with wattle evidence verify.";
    187 EvidenceAboutStranger "evidence_about_stranger" "The key that double-signed was never registered in this park; check who owns it.";
    188 EvidenceKnown "evidence_known" "Evidence against this signer is already recorded; no action is needed.";
    189 EvidenceConvictsNobody "evidence_convicts_nobody" "No node in this park signed both conflicting checkpoints; keep the file and compare the exports with wattle log compare.";

    200 QuantityZero "quantity_zero" "The order quantity is zero; enter at least 1 Wh.";
    201 QuantityTooLarge "quantity_too_large" "The order quantity exceeds the maximum; check the value and unit (the API uses Wh).";
    202 PriceOutOfBounds "price_out_of_bounds" "The limit price is outside 0 to 100 CNY/kWh; check the value and unit (the API uses micro-yuan per kWh).";
    203 NotYourPoint "not_your_point" "The metering point belongs to another participant; choose one of your own.";
    204 PointNotActive "point_not_active" "The metering point is not yet active in this interval; choose a later interval.";
    205 TooFarAhead "too_far_ahead" "The interval is more than eight days ahead; try again closer to that date.";
    206 ExceedsCapacity "exceeds_capacity" "Your orders exceed what the metering point's rated power allows in this 15-minute interval; reduce the quantity.";
    207 CrossesOwnOrder "crosses_own_order" "The order would trade against one of your own orders; cancel that order first.";
    208 InsufficientCollateral "insufficient_collateral" "Your available balance and credit limit do not cover the order's collateral; make a deposit or reduce the order.";
    209 TooManyOrders "too_many_orders" "You have reached the limit of 4,000 open orders; cancel some first.";
    210 UnknownOrder "unknown_order" "You have no open order with this ID (it may have been filled, expired or cancelled); check your open orders.";
    211 TooLateToCancel "too_late_to_cancel" "Orders cannot be cancelled in the last five minutes before gate closure; the order remains binding, so check its result after gate closure.";
    212 BeforeFirstInterval "before_first_interval" "The interval is before the park started trading; choose a later interval.";
    213 MinimumInvalid "minimum_invalid" "Invalid minimum fill; use a value between zero and the order quantity.";
    214 TooManyMinimums "too_many_minimums" "You already have eight minimum-fill orders in this interval; cancel one or omit the minimum.";
    215 TooLateToWorsen "too_late_to_worsen" "Orders cannot be reduced or made less competitive in the last five minutes before gate closure; you can only increase the quantity, raise a bid or lower an offer.";
    216 CrossesAffiliate "crosses_affiliate" "The order would trade against an affiliate's order; change the price or wait until that order is closed.";
    217 MarketHalted "market_halted" "Trading is halted for this interval; choose another interval or wait until trading resumes.";
    218 OutsidePriceBounds "outside_price_bounds" "The limit price is outside the park's price range for this interval; choose a price between the floor and the cap.";
    219 PointEnded "point_ended" "The metering point is closed or closes before this interval; choose an earlier interval or an active point.";
    220 MeterNeverRead "meter_never_read" "A meter at this point has never sent a reading; if its gateway has just started, order again after the next quarter hour, and otherwise ask the operator.";
    225 OutsideDelegation "outside_delegation" "The delegate key is not authorized for this metering point or interval; stay within its authorization or use your tenant key.";
    226 DelegateOrderLimit "delegate_order_limit" "The order exceeds the delegate key's per-order limit; reduce it or use your tenant key.";
    227 DelegateDayLimit "delegate_day_limit" "The order exceeds the delegate key's energy or spending limit for the delivery day; reduce it or use your tenant key.";
    230 PositionTooLarge "position_too_large" "Your total purchases or sales in this interval would exceed 2^32 Wh; reduce the quantity.";
    231 MinimumNotMet "minimum_not_met" "The minimum fill cannot be matched immediately; lower the minimum, use a more competitive price or try later.";
    232 BookFull "book_full" "The order book for this interval is full; place an immediate order or try later.";
    233 NotContinuous "not_continuous" "Immediate orders require continuous trading, but this interval uses a call auction; place a regular order.";
    240 NoJointAuction "no_joint_auction" "There is no day-ahead auction for this day; place orders for individual intervals.";
    241 LegsInvalid "legs_invalid" "Invalid block order; list 1 to 96 intervals of the same day in chronological order.";
    242 BundleLimitInvalid "bundle_limit_invalid" "The block order's limit amount is outside the range of possible prices; check its sign and unit.";
    243 JointAuctionOver "joint_auction_over" "The day-ahead auction for this day has closed; place orders for individual intervals, or a block order for a later day.";
    244 TooManyBundles "too_many_bundles" "You already have eight block orders for this day; cancel one first.";
    245 JointAuctionFull "joint_auction_full" "The day-ahead auction has reached its limit of 64 block orders; place orders for individual intervals.";
    246 NotJoint "not_joint" "The block order includes a continuously traded interval, which is not in the day-ahead auction; remove that interval.";
    247 UnknownBundle "unknown_bundle" "You have no open block order with this ID (it may have been auctioned or cancelled); check your block orders.";

    300 NotYourMeter "not_your_meter" "The signing key belongs to a different meter; use the key registered for this meter.";
    301 ReadingFromFuture "reading_from_future" "The interval has not ended yet on the park's clock; check the time and the meter's clock.";
    302 ReadingTooOld "reading_too_old" "The date is before the meter's activation or, without the billing rules, more than 40 days ago; check the date.";
    303 RegisterRunsBackwards "register_runs_backwards" "The register reading is lower than an earlier one or higher than a later one; check it, or ask the registrar to record a meter reset or replacement.";
    304 RegisterJumps "register_jumps" "The register reading increased by more than the meter's rated power allows; check the unit and the rating.";
    305 ReadingContradicts "reading_contradicts" "A different reading is already recorded for this interval; ask the registrar if it needs correcting.";

    306 AfterFinal "after_final" "The settlement deadline for this interval has passed and its data can no longer be changed; raise any billing dispute with the park's operator.";
    307 KeyFrozen "key_frozen" "The key is frozen because it signed conflicting readings or events; ask the registrar to unfreeze it or replace the meter.";
    308 NothingToCorrect "nothing_to_correct" "The meter has no reading to correct in this interval; submit the reading with the meter's key.";
    309 LaterBreak "later_break" "The meter already has a later reset, replacement or ratio change; enter these changes in chronological order.";

    310 BillingInactive "billing_inactive" "The billing rules are not active for this interval; choose a later interval.";
    311 BillingPrerequisites "billing_prerequisites" "The billing rules require fairness and month close; activate those first.";
    312 MeterSetupInvalid "meter_setup_invalid" "Invalid meter setup; use names of 1 to 64 bytes and at most 64 time-of-use windows, each within one day.";
    313 ParentInvalid "parent_invalid" "Invalid parent meter; choose an active load or import meter (import for a plant), with no cycle and at most three levels of sub-meters.";
    314 TooManyMeters "too_many_meters" "The point already has 16 meters; register another point.";
    315 RevisionInvalid "revision_invalid" "Invalid revision; give each interval once and within the range, including any register at which the transformer ratio changes.";
    316 ReadingRevised "reading_revised" "The registrar has revised this reading; ask the registrar if it needs another correction.";
    317 DemandInvalid "demand_invalid" "Invalid demand; choose an open month in which the point was active, and a value within its connection rating.";
    318 BillingStart "billing_start" "The billing rules cannot start within a month that is already being invoiced; choose 00:00 on the first day of a month.";
    319 MonthLocked "month_locked" "The change affects a month that is locked for closing; ask the treasurer to withdraw the approval, or correct it after the close.";
    320 BackdateInvalid "backdate_invalid" "This operation cannot be backdated; only prices, calendars, monthly terms, metering points and meters can.";
    321 BillingTermsInvalid "billing_terms_invalid" "Invalid billing terms; start them with a billing month, and use rates of 0 to 100% and a provisional price within a ceiling of at most 100 CNY/kWh.";
    322 PricingConflict "pricing_conflict" "Average-price resale and spot pricing cannot apply at the same time; end the other one first.";
    323 SupplyInvalid "supply_invalid" "Invalid solar contract; list 1 to 64 other metering points in ascending order with positive keys, an end after the start, at most 3,660 days of notice, and a price of at most 100 CNY/kWh or 100% of the tariff.";
    324 TooManySupplies "too_many_supplies" "A plant can have one solar contract at a time (four in open months) and a buyer four; end an existing contract or start later.";
    325 UnknownSupply "unknown_supply" "There is no solar contract with this ID for you to accept or end; check the list of contracts.";
    326 IdentifiersInvalid "identifiers_invalid" "Invalid identifiers; use 1 to 64 bytes each, for at most 64 periods that end after they start and do not overlap.";
    327 RecordInvalid "record_invalid" "Invalid record; use 1 to 32,768 bytes of content.";
    328 LeasesInactive "leases_inactive" "The lease rules do not apply at this time; ask the registrar to activate them, or start later.";
    329 LeaseInvalid "lease_invalid" "Invalid lease; start it with a month or with its metering point, and use a rating above 0 W, at most 1,000 CNY/kW, a fee of at most 1,000,000 CNY and an uplift of at most 100%.";
    330 LeaseConflict "lease_conflict" "Leases cannot be combined with park-wide average pricing, nor their demand prices with a shared capacity charge; end the other one first.";

    400 AmountInvalid "amount_invalid" "Invalid amount; enter more than zero and at most 10,000,000 CNY.";
    401 InsufficientFunds "insufficient_funds" "The available balance does not cover the withdrawal; withdraw less or wait for settlement.";
    // Held settlements and month closes record this sentence in a leaf, so it must not change.
    402 AccountOverflow "account_overflow" "The account cannot hold the amount.";
    403 MonthNotClosed "month_not_closed" "The month has not been closed and invoiced, or is more than a year before the last closed month; choose another month.";
    404 MonthBilled "month_billed" "A utility bill is already recorded for this month; reverse it first.";
    405 MonthNotBilled "month_not_billed" "No utility bill is recorded for this month, so there is nothing to reverse; check the month.";
    406 BillInvalid "bill_invalid" "Invalid utility bill; use energy values of 0 to 2^53 Wh and a charge or credit of at most one billion CNY.";
    407 NotWholeFen "not_whole_fen" "Payouts must be in whole fen; round down to a multiple of 0.01 CNY.";
    408 NotInDefault "not_in_default" "A default cannot be declared because the participant is within their credit limit or owes nothing for the month; check the participant and month.";
    409 DefaultCovered "default_covered" "The participant's default for this month has already been covered; check the month.";
    410 ParticipantInDefault "participant_in_default" "Your account is in default and cannot place orders; pay the arrears and ask the treasurer to clear the default.";
    411 DefaultNotDeclared "default_not_declared" "The participant is not in default; no action is needed.";
    412 MonthIsClosed "month_is_closed" "The month is closed and only its export revenue can still be changed; settle other charges with a note if the park uses the billing rules.";
    413 MonthNotReady "month_not_ready" "The month cannot be approved; choose the oldest open month, at least an hour after its end and after the previous month has closed.";
    414 MonthNotLocked "month_not_locked" "The month is not locked, so there is no approval to withdraw; check the month.";
    415 ApprovalFinal "approval_final" "The month can no longer be reopened; issue a debit or credit note after it closes.";
    416 NoteInvalid "note_invalid" "Invalid note; use 1 to 64 lines in whole fen, each of at most 10,000,000 CNY with a VAT rate of 0 to 100%.";
    417 NotePending "note_pending" "An identical note, or 10,000 other notes, already await a countersignature; ask the registrar to countersign or cancel them.";
    418 UnknownNote "unknown_note" "Note not found (a pending note may have been posted or cancelled); check the list of notes.";
    419 MonthNotEnded "month_not_ended" "The month has not ended on the park's clock; check the month.";
    420 DepositRepeated "deposit_repeated" "A payment with this account, amount, reference and date is already recorded; record it with --again only if it is a separate transfer.";

    500 CertificateUnknown "certificate_unknown" "The participant does not hold this park certificate; check the list of certificates.";
    501 CertificateProvisional "certificate_provisional" "The park certificate is still provisional; wait for the interval's final settlement.";
    502 CertificateShort "certificate_short" "The quantity exceeds the amount held of this park certificate; enter a smaller quantity.";
    503 CertificateQuantityInvalid "certificate_quantity_invalid" "The certificate quantity must be greater than zero; enter at least 1 Wh.";
    504 TransferToSelf "transfer_to_self" "You cannot transfer a park certificate to yourself; choose another participant.";
    505 UseExceeded "use_exceeded" "The quantity exceeds the point's metered usage not yet covered by certificates in this interval; reduce it or choose another metering point.";
    506 MonthNotRolledUp "month_not_rolled_up" "The metering point has no monthly certificate total for this month; check that it earned certificates and wait for the month's final settlement.";
    507 UnitsExceeded "units_exceeded" "Not enough certificate units remain for the month (some may be linked, transferred or retired); link fewer units.";
    508 ExternalNumberTaken "external_number_taken" "The external certificate number is already linked; check the number.";
    509 TooManyHolders "too_many_holders" "The park certificate has reached the limit of 64 holders; transfer it to an existing holder.";

    600 RecoveryUnauthorized "recovery_unauthorized" "The request lacks a required signature; sign it with the recovery key, or with the registrar's and treasurer's keys, and with any key that it adds.";
    601 RecoveryOutdated "recovery_outdated" "The request was made for another park or another state of the ledger; create and sign a new one.";
    602 RecoveryInvalid "recovery_invalid" "The recovery operation is invalid or has nothing to change; check the current state with wattle recovery status.";
    603 RecoveryKeyProtected "recovery_key_protected" "The recovery key cannot be revoked or rotated like other keys; use wattle recovery key.";
    604 RecoveryPending "recovery_pending" "Payouts are suspended because the park was restored from a backup; re-enter later payments and revocations, then run wattle recovery finish.";
    605 TreasurerNotIndependent "treasurer_not_independent" "This treasurer key was appointed by the registrar alone; also sign with the park's original treasurer or regulator key, or its successor by rotation.";
    606 RecoveryKeyRequired "recovery_key_required" "Only the recovery key can replace the keys of an office; sign the request with it.";
    607 EditionNotNewer "edition_not_newer" "The park already has this edition or a newer one; no action is needed.";

    700 BrowserGrantInvalid "browser_grant_invalid" "Invalid browser key limits; use a future expiry within 400 days (92 for the office), a daily amount no lower than the amount per submission, and a price range within 0 to 100 CNY/kWh.";
    701 BrowserGrantTooWide "browser_grant_too_wide" "The browser key would have more rights than the signer may grant; reduce its permissions, limits or lifetime.";
    702 TooManyBrowserKeys "too_many_browser_keys" "The limit of 16 active devices, or of 16 new ones per day, has been reached; revoke an unused device or try again tomorrow.";
    703 BrowserPriceLimit "browser_price_limit" "The price is outside this browser's limits; check the price, or ask for an invitation with wider limits.";
    704 BrowserEventLimit "browser_event_limit" "The amount exceeds this browser's limit per submission; reduce it, or ask for an invitation with higher limits.";
    705 BrowserDayLimit "browser_day_limit" "The amount exceeds today's limit for browsers; try again tomorrow, or ask for an invitation with higher limits.";
    706 BrowserTermLimit "browser_term_limit" "A browser cannot sign a notice period above 92 days, a tariff or tenancy more than 62 days ahead, or a change to a closed month; use the command line.";
    707 DepositUnconfirmed "deposit_unconfirmed" "The payout could include deposits or credit notes that were entered in a browser; check them, then run: wattle sign.";
    708 UnknownDeposit "unknown_deposit" "No unconfirmed deposit has this entry, participant and amount; check whether it has already been confirmed or reversed.";
    709 DepositTraded "deposit_traded" "The deposit has been used as collateral for orders; ask the treasurer to reverse it on the command line.";
    710 TooManyDeposits "too_many_deposits" "10,000 deposits are awaiting confirmation; ask the treasurer to confirm them first.";
    711 BrowserMeterLimit "browser_meter_limit" "A browser cannot change a main meter or a meter that earns credit, or give a meter a key; use the command line.";
}

impl From<Refusal> for Rejection {
    fn from(refusal: Refusal) -> Rejection {
        match refusal {
            Refusal::PriceOutOfRange => Rejection::PriceOutOfBounds,
            Refusal::QuantityOutOfRange => Rejection::QuantityTooLarge,
            Refusal::MinimumOutOfRange => Rejection::MinimumInvalid,
            Refusal::DuplicateId | Refusal::UnknownOrder => Rejection::UnknownOrder,
            Refusal::BookFull => Rejection::BookFull,
            Refusal::SelfTrade => Rejection::CrossesOwnOrder,
            Refusal::MinimumNotMet => Rejection::MinimumNotMet,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn account_overflow_message_keeps_its_released_wording() {
        let released = "The account cannot hold the amount.";
        assert_eq!(Rejection::AccountOverflow.sentence(), released);
    }

    #[test]
    fn rejection_codes_are_unique_and_round_trip() {
        for pair in Rejection::ALL.windows(2) {
            assert!(
                pair[0].code() < pair[1].code(),
                "{} is out of order",
                pair[1].name()
            );
        }
        for rejection in Rejection::ALL {
            assert_eq!(Rejection::from_code(rejection.code()), Some(*rejection));
            assert!(rejection.sentence().ends_with('.'));
        }
        assert_eq!(Rejection::from_code(0), None);
    }
}
