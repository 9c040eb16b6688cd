//! `wattle billing payment-code`: the merchant code and the phone number on bills.

use tr::tr;
use wattle_office::plan::payment_options;
use wattle_words::document::Block;

use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

#[derive(Debug, clap::Args)]
pub(crate) struct PaymentCodeArgs {
    /// The text inside your WeChat Pay or Alipay merchant QR code, or none
    #[arg(long, value_name = "TEXT")]
    code: Option<String>,
    /// The office's phone number, or none
    #[arg(long, value_name = "NUMBER")]
    phone: Option<String>,
    #[command(flatten)]
    consent: Consent,
}

pub(super) fn run(
    args: &PaymentCodeArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let registry = park.registry()?;
    if args.code.is_none() && args.phone.is_none() {
        let options = registry.payment_options();
        let fields = Block::Fields(payment_options::describe(&options).into());
        return output.print(&options, |writer| fields.write_text(writer));
    }

    let plan = payment_options::set(
        args.code.as_deref(),
        args.phone.as_deref(),
        park.office(&registry),
    )?;
    Gate::new(park, &registry, args.consent, REGISTRAR_KEY)?
        .with_question(tr!("Sign this change?"))
        .run_saying(
            plan,
            &tr!("Bills and tenants' pages now show this change."),
            output,
        )
}
