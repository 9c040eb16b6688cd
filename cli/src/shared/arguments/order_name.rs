//! Order IDs as users type them: `7-0` for their own orders, or with part or all of the key.

use std::fmt;
use std::str::FromStr;

use tr::tr;
use wattle_client::api::OpenOrder;
use wattle_formats::event::OrderId;
use wattle_formats::keys::PublicKey;

use crate::shared::terminal::failure::Failure;

/// The name of an order as it was typed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum OrderName {
    /// The full ID.
    Full(OrderId),
    /// A prefix of the key, which may be empty, with the sequence number and item.
    Short {
        key: String,
        sequence: u64,
        item: u16,
    },
}

impl FromStr for OrderName {
    type Err = String;

    fn from_str(text: &str) -> Result<OrderName, String> {
        if let Ok(id) = text.parse() {
            return Ok(OrderName::Full(id));
        }
        let short = || {
            let (before, item) = text.rsplit_once('-')?;
            let (key, sequence) = before.rsplit_once('-').unwrap_or(("", before));
            let is_key = key.len() < 64 && key.bytes().all(|digit| digit.is_ascii_hexdigit());
            is_key.then_some(OrderName::Short {
                key: key.to_lowercase(),
                sequence: sequence.parse().ok()?,
                item: item.parse().ok()?,
            })
        };
        let quoted = format!("{text:?}");
        short().ok_or_else(|| {
            tr!(
                "invalid order ID {}; use an ID from `wattle orders`, such as 7-0",
                quoted
            )
        })
    }
}

impl fmt::Display for OrderName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            OrderName::Full(id) => id.fmt(formatter),
            OrderName::Short {
                key,
                sequence,
                item,
            } => {
                let dash = if key.is_empty() { "" } else { "-" };
                write!(formatter, "{key}{dash}{sequence}-{item}")
            }
        }
    }
}

impl OrderName {
    /// Resolves the name to an order of the `own` key or, if the prefix is another key's, to a
    /// matching open order. `open` is called only in the second case.
    pub(crate) fn resolve(
        &self,
        own: &PublicKey,
        open: impl FnOnce() -> Result<Vec<OpenOrder>, Failure>,
    ) -> Result<OrderId, Failure> {
        let (key, sequence, item) = match self {
            OrderName::Full(id) => return Ok(*id),
            OrderName::Short {
                key,
                sequence,
                item,
            } => (key, *sequence, *item),
        };
        if own.to_string().starts_with(key.as_str()) {
            return Ok(OrderId {
                key: *own,
                sequence,
                item,
            });
        }
        let orders = open()?;
        let ids = orders.iter().filter_map(|order| order.order.parse().ok());
        let mut fitting = ids.filter(|id: &OrderId| {
            (id.sequence, id.item) == (sequence, item)
                && id.key.to_string().starts_with(key.as_str())
        });
        match (fitting.next(), fitting.next()) {
            (Some(id), None) => Ok(id),
            (None, _) => Err(Failure::usage(
                tr!("no open order has ID {}", self),
                tr!("list your open orders: wattle orders"),
            )),
            (Some(_), Some(_)) => Err(Failure::usage(
                tr!("ID {} matches more than one open order", self),
                tr!("include more digits of the key in the order ID"),
            )),
        }
    }
}

/// The short form of an order ID, as shown to the holder of the `own` key.
pub(crate) fn short(order: &str, own: &PublicKey) -> String {
    match order.parse::<OrderId>() {
        Ok(id) if id.key == *own => format!("{}-{}", id.sequence, id.item),
        Ok(id) => {
            let key = id.key.to_string();
            format!("{}-{}-{}", &key[..8], id.sequence, id.item)
        }
        Err(_) => order.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::keys::SigningKey;
    use wattle_market::interval::DeliveryInterval;
    use wattle_market::order::Side;
    use wattle_market::point::PointId;
    use wattle_market::units::{Price, WattHours};

    fn open(key: PublicKey) -> OpenOrder {
        let id = OrderId {
            key,
            sequence: 7,
            item: 0,
        };
        serde_json::from_value(serde_json::json!({
            "order": id.to_string(),
            "point": PointId(5),
            "interval": DeliveryInterval(1),
            "side": Side::Buy,
            "quantity": WattHours(1),
            "limit": Price(1),
        }))
        .unwrap()
    }

    #[test]
    fn short_order_id_resolves_to_the_users_key_unless_prefixed_with_another_key() {
        let [own, delegate] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]).public());
        let named = |text: &str, orders: Vec<OpenOrder>| {
            let name: OrderName = text.parse().unwrap();
            name.resolve(&own, || Ok(orders))
        };
        let id = named("7-0", Vec::new()).unwrap();
        assert_eq!((id.key, id.sequence, id.item), (own, 7, 0));
        let short_name = short(&open(delegate).order, &own);
        assert_eq!(
            named(&short_name, vec![open(delegate)]).unwrap().key,
            delegate
        );
        assert!(named(&short_name, Vec::new()).is_err());
        assert_eq!(short(&id.to_string(), &own), "7-0");
        assert_eq!(named(&id.to_string(), Vec::new()).unwrap(), id);
        for text in ["7", "x-7-0", "7-", "-7-0-0"] {
            assert!(text.parse::<OrderName>().is_err(), "{text}");
        }
    }
}
