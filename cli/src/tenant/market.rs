//! `wattle book`, `prices`, `price-index` and `trades`.

pub(crate) mod book;
pub(crate) mod price_index;
pub(crate) mod prices;
pub(crate) mod trades;
