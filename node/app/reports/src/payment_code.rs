//! The landlord's merchant code as an image.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use maud::{Html, html};
use qrcodegen::{QrCode, QrCodeEcc};
use tr::tr;
use wattle_market::units::Money;
use wattle_words::text::one_line;

/// The white border that scanners need, in modules.
const QUIET_ZONE: i32 = 4;
/// A module is as wide as one byte of a one-bit image.
const MODULE_PIXELS: usize = 8;

/// What a static code reportedly takes from one payer a day (银发〔2017〕296号).
const DAILY_LIMIT: Money = Money(500 * Money::YUAN.0);

/// Whether an amount, in nano-yuan, is better paid by bank transfer than with the code.
pub fn needs_transfer(amount: i128) -> bool {
    amount > DAILY_LIMIT.0.into()
}

/// The code beside the payee's name and a caption. It is a PNG, because a phone cannot save an SVG
/// to its album. Without a code, nothing is shown.
pub fn figure(code: &str, payee: &str, caption: &Html) -> Html {
    html! { @if let Some(address) = data_url(code) { figure.payment-code {
        img src=(address) alt=(tr!("Payment code"));
        figcaption { b { bdi { (one_line(payee)) } } (caption) }
    } } }
}

fn data_url(text: &str) -> Option<String> {
    if text.is_empty() {
        return None;
    }

    let image = png(&QrCode::encode_text(text, QrCodeEcc::Medium).ok()?).ok()?;
    Some(format!(
        "data:image/png;base64,{}",
        BASE64_STANDARD.encode(image)
    ))
}

fn png(code: &QrCode) -> Result<Vec<u8>, png::EncodingError> {
    let modules = -QUIET_ZONE..code.size() + QUIET_ZONE;
    let row = |y| {
        let row = modules
            .clone()
            .map(|x| if code.get_module(x, y) { 0 } else { u8::MAX });
        Vec::from_iter(row).repeat(MODULE_PIXELS)
    };
    let pixels = Vec::from_iter(modules.clone().flat_map(row));

    let side = (modules.len() * MODULE_PIXELS) as u32;
    let mut image = Vec::new();
    let mut encoder = png::Encoder::new(&mut image, side, side);
    encoder.set_depth(png::BitDepth::One);
    encoder.write_header()?.write_image_data(&pixels)?;
    Ok(image)
}
