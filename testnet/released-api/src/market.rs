//! The released paths of `wattle-market`.

use wattle_market::auction::{Clearing as _, Quote as _, clear as _};
use wattle_market::book::{
    Book as _, Event as _, Lifetime as _, NewOrder as _, ORDERS_MAX as _, OpenOrder as _,
    Refusal as _, SelfTrade as _,
};
use wattle_market::calendar::{
    Calendar as _, CalendarDay as _, CalendarError as _, DayKind as _, weekday as _,
};
use wattle_market::capacity::{CapacityPrices as _, Contracted as _, share_bill as _};
use wattle_market::collateral::{
    CollateralPrices as _, bundle_collateral as _, collateral as _, price_cover as _,
};
use wattle_market::days::{DayClass as _, Days as _, Habit as _};
use wattle_market::exposure::{Excess as _, check as _, energy_per_interval as _};
use wattle_market::green::{
    Cell as _, GreenSums as _, ParkUse as _, PointUse as _, Rule as _, Settled as _,
};
use wattle_market::grid_bill::{
    GridLines as _, GridTerms as _, PriceStep as _, STEPS_MAX as _, overrun as _,
    resale_allowed as _, share_line as _,
};
use wattle_market::interval::{
    DeliveryInterval as _, LocalMonth as _, LocalQuarter as _, Timestamp as _,
};
use wattle_market::invoice::{
    DEMAND_PRICE_MAX as _, FEE_MAX as _, MonthPrices as _, VAT_BASIS_POINTS_MAX as _,
    contained_vat as _, round_to_fen as _, vat_in_fen as _, whole_fen as _,
};
use wattle_market::joint::{
    Bundle as _, BundleClearing as _, IntervalClearing as _, IntervalOrders as _,
    JointClearing as _, Leg as _, clear_jointly as _, clear_jointly_clamped as _,
};
use wattle_market::limits::{
    AUCTION_ORDERS_MAX as _, BUNDLE_ENERGY_MAX_WH as _, BUNDLE_LEGS_MAX as _, BUNDLES_MAX as _,
    ENERGY_MAX_WH as _, POINTS_MAX as _, POSITION_MAX_WH as _, PRICE_MAX as _,
    TARIFF_DAYS_MAX as _, TARIFF_RANGES_MAX as _, TARIFF_SEASONS_MAX as _,
};
use wattle_market::minimum::{
    MinimumClearing as _, MinimumQuote as _, REMOVALS_MAX as _, Removal as _,
    clear_with_minimums as _, clear_with_minimums_by_lot as _,
};
use wattle_market::order::Side as _;
use wattle_market::point::{BuildingId as _, PointId as _};
use wattle_market::points::{Iter as _, IterMut as _, Points as _};
use wattle_market::resale::{
    AveragePricing as _, BillingTerms as _, GridPurchase as _, WHOLE_BP as _, grid_purchases as _,
};
use wattle_market::samples::{DAYLIGHT as _, GAP_MAX_MS as _, interpolate as _, is_daylight as _};
use wattle_market::schedule::{PriceRecords as _, PriceSchedule as _, Rates as _};
use wattle_market::settlement::invariants::{InvariantError as _, check as _, check_by as _};
use wattle_market::settlement::supply::{
    Sharing as _, Supply as _, SupplyDelivery as _, SupplyPrice as _, deliveries as _,
    deliveries_by as _, settle_supplied as _,
};
use wattle_market::settlement::{
    Account as _, CertificateTransfer as _, ConnectionEnergy as _, ForwardPosition as _,
    GreenSplit as _, InvariantError as _, MeteredEnergy as _, ParkTerms as _, ParkTotals as _,
    PointInput as _, PointSettlement as _, PointTerms as _, PoolRule as _, Posting as _,
    PostingKind as _, Settlement as _, SettlementError as _, Tranches as _, differences as _,
    settle as _, settle_by as _, valley_deductions as _,
};
use wattle_market::share::{proportion as _, share as _};
use wattle_market::spot::{
    FACTOR_MAX as _, FACTOR_ONE as _, SPOT_TARIFFS_MAX as _, SpotError as _, SpotFormula as _,
    SpotTerms as _, check as _,
};
use wattle_market::storage::{
    Drawn as _, LOTS_DRAWN_MAX as _, Lot as _, LotDischarge as _, YIELD_WHOLE as _, draw as _,
};
use wattle_market::substitute::{
    GapInterval as _, Register as _, estimate as _, known_gap as _, lookback as _, open_gap as _,
    settled_gap as _, weeks_back as _,
};
use wattle_market::tariff::calendar::{
    CalendarTariff as _, CalendarTariffError as _, PriceRange as _,
};
use wattle_market::tariff::{
    Band as _, BandPrice as _, BandRange as _, CalendarTariff as _, CalendarTariffError as _,
    PriceParts as _, PriceRange as _, Season as _, Tariff as _, TariffError as _, TariffId as _,
};
use wattle_market::trace::{Stock as _, Trace as _, Traced as _, trace as _};
use wattle_market::units::{Money as _, Price as _, WattHours as _};
use wattle_market::view::{View as _, Withheld as _};
use wattle_market::waterfall::{Cover as _, cover as _};
use wattle_market::{
    BuildingId as _, Clearing as _, DeliveryInterval as _, LocalMonth as _, LocalQuarter as _,
    Money as _, PointId as _, Points as _, PoolRule as _, Price as _, Quote as _, Settlement as _,
    SettlementError as _, Side as _, Tariff as _, TariffError as _, Timestamp as _, WattHours as _,
    clear as _, settle as _, settle_by as _,
};
