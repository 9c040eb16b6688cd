//! `wattle-testnet audit`: verifies an export and prints its totals.

use std::io::{self, Write};

use crate::harness::audit::audit;
use anyhow::anyhow;

use crate::demo::commands::AuditArgs;
use crate::harness::command::Failure;

pub(crate) fn run(args: &AuditArgs) -> Result<(), Failure> {
    let audit = audit(&args.export, &args.policy, &mut |_| {}).map_err(Failure::Usage)?;
    let mut output = io::stdout().lock();
    if args.json {
        let json = serde_json::to_string_pretty(&audit).map_err(|e| Failure::Failed(e.into()))?;
        writeln!(output, "{json}")?;
    } else {
        writeln!(output, "{}", audit.render())?;
    }
    output.flush()?;
    if audit.verified {
        Ok(())
    } else {
        Err(Failure::Failed(anyhow!(
            "the export failed verification; see the failed checks above"
        )))
    }
}
