//! The form for the merchant code and the office's phone number. It waits for the registrar's key.

use tr::tr;

use super::{FormOrChooser, Task, refusal_message};
use crate::entry::{Form, Input, InputKind, text};
use crate::plan::payment_options::{describe, set};

pub(super) fn form(task: Task<'_>) -> FormOrChooser {
    let park = task.park;
    let form = Form {
        title: tr!("Payment code and phone"),
        facts: describe(&park.registry.payment_options()).into(),
        note: Some(tr!(
            "Scan your WeChat Pay or Alipay merchant code with a phone's camera, and paste its \
             text. An empty field keeps its value, and “none” removes it."
        )),
        ..Form::default()
    };
    let inputs = [
        Input::new("code", InputKind::Text, tr!("New payment code")).optional(),
        Input::new("phone", InputKind::Text, tr!("Office phone")).optional(),
    ];

    task.finish(form, inputs, |form, _| {
        let code = form.optional("code", text)?;
        let phone = form.optional("phone", text)?;
        let plan = set(code.as_deref(), phone.as_deref(), park).map_err(refusal_message)?;
        if plan.actions.is_empty() {
            return Err(crate::entry::already_entered());
        }
        Ok(plan.into())
    })
}
