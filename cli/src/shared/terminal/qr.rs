//! QR codes on a terminal.

use std::io::{self, IsTerminal as _, Write};

use qrcodegen::{QrCode, QrCodeEcc};

/// Draws two modules per character, in black on white whatever the terminal's colors.
pub(crate) fn write_qr(writer: &mut dyn Write, text: &str) -> io::Result<()> {
    let code = QrCode::encode_text(text, QrCodeEcc::Low).map_err(io::Error::other)?;
    let is_terminal = io::stdout().is_terminal();
    let has_colors = is_terminal && wattle_client::system::enable_escape_codes();
    // A console without escape codes draws light on dark.
    let is_drawn = |x, y| code.get_module(x, y) != (is_terminal && !has_colors);
    let (on, off) = if has_colors {
        ("\x1b[30;107m", "\x1b[0m")
    } else {
        ("", "")
    };

    let with_margin = || -4..code.size() + 4;
    for y in with_margin().step_by(2) {
        let cell = |x| match (is_drawn(x, y), is_drawn(x, y + 1)) {
            (true, true) => '█',
            (true, false) => '▀',
            (false, true) => '▄',
            (false, false) => ' ',
        };
        writeln!(
            writer,
            "{on}{}{off}",
            with_margin().map(cell).collect::<String>()
        )?;
    }
    Ok(())
}
