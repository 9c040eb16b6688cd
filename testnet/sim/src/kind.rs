//! Which kinds of action the workload must generate.
//!
//! A new [`Action`] variant does not compile until it is in one of the two lists. A variant in the
//! first list fails the coverage test until the ledger accepts one from the workload.

use wattle_formats::event::Action;

macro_rules! classify {
    (required: $($required:ident)*; exempt: $($exempt:ident)*;) => {
        /// A kind of action that moves money or energy, or determines how much is moved.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Kind {
            $(#[doc = concat!("[`Action::", stringify!($required), "`].")] $required,)*
        }

        impl Kind {
            /// Every kind.
            pub const ALL: &[Kind] = &[$(Kind::$required,)*];

            /// The kind of an action, or `None` if it affects neither money nor energy.
            pub fn of(action: &Action) -> Option<Kind> {
                match action {
                    $(Action::$required { .. } => Some(Kind::$required),)*
                    $(Action::$exempt { .. })|* => None,
                }
            }
        }
    };
}

classify! {
    required:
        // Registry.
        RegisterParticipant RegisterPoint RegisterMeter RegisterBoundaryMeter Register EndPoint
        ActivateRules
        // Trading.
        PlaceOrders PlaceOrdersWith PlaceImmediate ChangeOrders CancelOrders CancelAll
        PlaceBundle CancelBundle SetStandingInstruction SetSchedule
        SetMarketMode HaltMarket ResumeMarket SetPriceBounds SetAffiliates
        // Metering.
        SubmitReadings CorrectReading ResetRegister ReplaceMeter SetRatio AssignMeter ExcuseGap
        LiftFreeze InstallMeter AmendMeter SubmitBillingReads SubmitEnergy ReviseReadings SetDemand
        // Prices.
        SetTariff SetCalendar SetCalendarTariff SetTerms SetSpotTerms SetSpotPrices
        SetMonthClose SetCapacity SetContract SetGridTerms
        // Treasury.
        Deposit Withdraw SetCreditLimit SetGridLines RecordUtilityBill ReverseUtilityBill
        MoveResidue DeclareDefault ClearDefault
        ReversePayment
        // Browser keys.
        GrantBrowserKey EnterReadings ConfirmDeposits
        // Month close under the billing rules.
        SetBillingTerms ApproveMonth WithdrawApproval Backdate IssueNote CountersignNotes CancelNote
        OfferSupply AcceptSupply EndSupply SetLease
        // Certificates.
        TransferCertificates CancelCertificates WithdrawCertificate LinkCertificates
        SetCertificatePolicy;
    exempt:
        // Access control.
        AddKey RotateKey RevokeKey Delegate RevokeDelegate Recovery
        // Inputs to reports, which change no posting or certificate.
        SetFactor SetTrace DeclareYearly Dispute RecordParty SetIdentifiers Record
        // Cluster membership and auditing.
        RegisterNode SetNodeStanding FollowLog RecordCheckpoint RecordEvidence SetEdition;
}
