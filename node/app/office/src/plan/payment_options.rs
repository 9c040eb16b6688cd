//! The landlord's merchant code and the office's phone number.

use tr::tr;
use wattle_formats::record::PaymentOptions;
use wattle_words::amount::plain;

use super::{Plan, Refusal};
use crate::Park;

/// The words that remove a value. PowerShell cannot pass an empty one.
const NONE: [&str; 2] = ["none", "取消"];

/// Replaces the given values, and keeps the others.
///
/// # Errors
/// If a value cannot be a code or a phone number.
pub fn set(code: Option<&str>, phone: Option<&str>, park: Park<'_>) -> Result<Plan, Refusal> {
    let value = |text: &str| {
        if NONE.iter().any(|it| it.eq_ignore_ascii_case(text.trim())) {
            String::new()
        } else {
            text.trim().to_owned()
        }
    };
    let old = park.registry.payment_options();
    let mut new = old.clone();
    new.code = code.map_or(new.code, value);
    new.phone = phone.map_or(new.phone, |it| value(&plain(it)));

    if !PaymentOptions::is_code(&new.code) || is_picture(&new.code) {
        return Err(Refusal::new(
            tr!(
                "invalid payment code: expected the text inside the QR code, in at most {} ASCII \
                 characters",
                PaymentOptions::CODE_BYTES_MAX
            ),
            tr!("scan the code with a phone's camera, and copy the text that it shows"),
        ));
    }
    if !PaymentOptions::is_phone(&new.phone) {
        return Err(Refusal::new(
            tr!("invalid phone number: expected one such as 021-5555 0100"),
            tr!("give one number, and put a comma before an extension"),
        ));
    }
    Ok(Plan::of((new != old).then(|| new.action())))
}

/// The options as labeled values.
pub fn describe(options: &PaymentOptions) -> [(String, String); 2] {
    let shown = |text: &str| if text.is_empty() { "–" } else { text }.to_owned();
    [
        (tr!("Payment code"), shown(&options.code)),
        (tr!("Office phone"), shown(&options.phone)),
    ]
}

/// Whether a text names the code's picture instead of giving its content.
fn is_picture(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    [".png", ".jpg", ".jpeg", ".pdf"]
        .iter()
        .any(|it| text.ends_with(it))
}
