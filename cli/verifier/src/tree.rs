//! Renders an entry as HTML in which every ID is a link.
//!
//! The entry's `Debug` output is parsed back into a tree, so no kind of entry needs its own
//! rendering code, and new kinds are supported automatically.

use maud::{Html, html};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

/// A printed value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Tree {
    /// A word or a number.
    Word(String),
    /// A quoted string, whose content is untrusted.
    Text(String),
    /// `Name(one, other)`, or a tuple without a name.
    Of(String, Vec<Tree>),
    /// `Name { field: value }`.
    Record(String, Vec<(String, Tree)>),
    /// `[one, other]`.
    List(Vec<Tree>),
}

/// The nesting limit, which no valid entry reaches.
const DEPTH_MAX: usize = 40;

struct Reader<'a> {
    rest: &'a str,
}

impl<'a> Reader<'a> {
    fn skip(&mut self, sign: char) -> bool {
        self.rest = self.rest.trim_start();
        match self.rest.strip_prefix(sign) {
            Some(rest) => {
                self.rest = rest.trim_start();
                true
            }
            None => false,
        }
    }

    fn word(&mut self) -> &'a str {
        let is_end = |sign: char| !(sign.is_alphanumeric() || "_.+-".contains(sign));
        let end = self.rest.find(is_end).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest;
        word
    }

    /// Reads a string whose opening quote has been consumed.
    fn text(&mut self) -> String {
        let mut text = String::new();
        let mut characters = self.rest.char_indices();
        while let Some((place, character)) = characters.next() {
            match character {
                '"' => {
                    self.rest = &self.rest[place + 1..];
                    return text;
                }
                '\\' => match characters.next() {
                    Some((_, escaped @ ('"' | '\\' | '\''))) => text.push(escaped),
                    Some((_, other)) => text.extend(['\\', other]),
                    None => {}
                },
                other => text.push(other),
            }
        }
        self.rest = "";
        text
    }

    fn until(&mut self, end: char, mut take: impl FnMut(&mut Self)) {
        while !self.skip(end) && !self.rest.is_empty() {
            let before = self.rest.len();
            take(self);
            self.skip(',');
            if self.rest.len() == before {
                // No value starts with this character, so skip it.
                let mut characters = self.rest.chars();
                characters.next();
                self.rest = characters.as_str();
            }
        }
    }

    fn tree(&mut self, depth: usize) -> Tree {
        if depth > DEPTH_MAX {
            return Tree::Word(std::mem::take(&mut self.rest).to_owned());
        }
        if self.skip('"') {
            return Tree::Text(self.text());
        }
        let mut parts = Vec::new();
        if self.skip('[') {
            self.until(']', |reader| parts.push(reader.tree(depth + 1)));
            return Tree::List(parts);
        }
        let name = self.word().to_owned();
        if self.rest.starts_with('(') && self.skip('(') {
            self.until(')', |reader| parts.push(reader.tree(depth + 1)));
            return Tree::Of(name, parts);
        }
        if self.rest.starts_with(" {") && self.skip('{') {
            let mut fields = Vec::new();
            self.until('}', |reader| {
                let name = reader.word().to_owned();
                reader.skip(':');
                fields.push((name, reader.tree(depth + 1)));
            });
            return Tree::Record(name, fields);
        }
        Tree::Word(name)
    }
}

/// Parses `Debug` output.
pub(crate) fn read(text: &str) -> Tree {
    Reader { rest: text }.tree(0)
}

impl Tree {
    /// A field of a record.
    fn field(&self, name: &str) -> Option<&Tree> {
        let Tree::Record(_, fields) = self else {
            return None;
        };
        let mut fields = fields.iter();
        fields
            .find(|(known, _)| known == name)
            .map(|(_, tree)| tree)
    }

    /// The one number or hash that an id is made of.
    fn inner(&self) -> Option<&str> {
        match self {
            Tree::Of(_, parts) => match &parts[..] {
                [Tree::Word(word)] => Some(word),
                _ => None,
            },
            Tree::Word(word) => Some(word),
            _ => None,
        }
    }

    /// The page address, if this is an ID.
    pub(crate) fn address(&self) -> Option<String> {
        let kind = match self {
            Tree::Of(name, _) => match name.as_str() {
                "ParticipantId" => "participant",
                "PointId" => "point",
                "MeterId" => "meter",
                "NodeId" => "node",
                "DeliveryInterval" => "interval",
                "PublicKey" => "key",
                _ => return None,
            },
            Tree::Record(name, _) if name == "OrderId" => {
                let key = self.field("key")?.inner()?;
                let sequence = self.field("sequence")?.inner()?;
                return Some(format!("event/{key}-{sequence}"));
            }
            _ => return None,
        };
        Some(format!("{kind}/{}", self.inner()?))
    }

    /// Collects the page addresses of all IDs in the tree.
    pub(crate) fn addresses(&self, found: &mut Vec<String>) {
        found.extend(self.address());
        match self {
            Tree::Word(_) | Tree::Text(_) => {}
            Tree::Of(_, parts) | Tree::List(parts) => {
                parts.iter().for_each(|part| part.addresses(found));
            }
            Tree::Record(_, fields) => fields.iter().for_each(|(_, part)| part.addresses(found)),
        }
    }

    /// An amount in its unit.
    fn amount(&self, offset: i16) -> Option<String> {
        let Tree::Of(name, _) = self else { return None };
        let number = self.inner()?;
        Some(match name.as_str() {
            "WattHours" => shown::energy(WattHours(number.parse().ok()?)),
            "Price" => shown::unit_price(Price(number.parse().ok()?)),
            "Money" => shown::exact(Money(number.parse().ok()?).0.into()),
            "Timestamp" => moment::time_text(Timestamp(number.parse().ok()?), offset),
            "DeliveryInterval" => {
                moment::plain_text(DeliveryInterval(number.parse().ok()?), offset)
            }
            _ => return None,
        })
    }

    /// The tree as a part of a page.
    pub(crate) fn show(&self, offset: i16) -> Html {
        let text = self.amount(offset);
        if let Some(address) = self.address() {
            let name = text.or_else(|| self.inner().map(str::to_owned));
            let name = name.unwrap_or_else(|| address.rsplit('/').next().unwrap_or("").to_owned());
            return html! { a href={ "#" (address) } { (name) } };
        }
        if let Some(text) = text {
            return html! { (text) };
        }
        match self {
            Tree::Word(word) => html! { (word) },
            Tree::Text(text) => html! { bdi { (one_line(text)) } },
            Tree::Of(name, parts) => match (name.as_str(), &parts[..]) {
                (name, [part]) if ["", "Some"].contains(&name) || name.ends_with("Id") => {
                    part.show(offset)
                }
                ("Hash" | "Signature", [hash]) => html! { code { (hash.show(offset)) } },
                (_, parts) => html! {
                    @if !name.is_empty() { b { (name) } " " }
                    @for (place, part) in parts.iter().enumerate() {
                        @if place > 0 { ", " }
                        (part.show(offset))
                    }
                },
            },
            Tree::Record(name, fields) => html! {
                @if !name.is_empty() { b { (name) } }
                dl { @for (field, part) in fields {
                    dt { (field.replace('_', " ")) } dd { (part.show(offset)) }
                } }
            },
            Tree::List(parts) if parts.is_empty() => html! { "–" },
            Tree::List(parts) => html! { ol { @for part in parts { li { (part.show(offset)) } } } },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::event::{Action, OrderId, OrderItem};
    use wattle_formats::keys::SigningKey;
    use wattle_market::order::Side;
    use wattle_market::point::PointId;

    #[test]
    fn entry_view_links_ids_and_shows_amounts_with_units() {
        let action = Action::PlaceOrders(vec![OrderItem {
            point: PointId(4),
            interval: DeliveryInterval(1_980_928),
            side: Side::Buy,
            quantity: WattHours(12_500),
            limit: Price(550_000),
        }]);
        let tree = read(&format!("{action:?}"));
        let mut found = Vec::new();
        tree.addresses(&mut found);
        assert_eq!(found, ["point/4", "interval/1980928"]);
        let page = tree.show(480).into_string();
        for part in [
            "<a href=\"#point/4\">4</a>",
            "<a href=\"#interval/1980928\">2026-07-01 00:00</a>",
            "12.500 kWh",
            "0.5500 CNY/kWh",
        ] {
            assert!(page.contains(part), "{page}");
        }
    }

    #[test]
    fn order_id_links_to_the_event_that_placed_the_order() {
        let key = SigningKey::from_seed(&[7; 32]).public();
        let order = OrderId {
            key,
            sequence: 5,
            item: 0,
        };
        let address = read(&format!("{order:?}")).address();
        assert_eq!(address, Some(format!("event/{key}-5")));
    }

    #[test]
    fn untrusted_text_is_escaped_and_malformed_input_terminates() {
        let name = "a \"b\" </dl><script> { PointId(3), \\";
        let tree = read(&format!("{:?}", (name, Some(-7), [(); 0])));
        assert_eq!(
            tree,
            Tree::Of(
                String::new(),
                vec![
                    Tree::Text(name.to_owned()),
                    Tree::Of("Some".to_owned(), vec![Tree::Word("-7".to_owned())]),
                    Tree::List(Vec::new()),
                ]
            )
        );
        assert!(!tree.show(0).into_string().contains("<script>"));
        for broken in ["(((", "a { b", "[,,", "}", "\"", &"[".repeat(90)] {
            read(broken);
        }
    }
}
