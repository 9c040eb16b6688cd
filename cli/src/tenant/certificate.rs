//! `wattle certificate …`: lists, transfers and cancels park certificates.

pub(crate) mod args;
mod reports;

use std::io::{self, Write};

use tr::tr;
use wattle_client::api::{CertificateRecord, Certificates, RolledUpMonth};
use wattle_formats::certificate::{CancelItem, CancelPurpose, TransferItem};
use wattle_formats::event::Action;
use wattle_market::interval::DeliveryInterval;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;

use crate::shared::arguments::participant;
use crate::shared::arguments::point::own_point;
use crate::shared::client::park::{Park, TENANT_KEY, WhoArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::{CertificateCommand, CertificateListArgs};

pub(crate) fn run(
    command: &CertificateCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let action = match command {
        CertificateCommand::List(args) => return list(args, settings, output),
        CertificateCommand::Show { certificate, who } => {
            let park = Park::open(settings)?;
            let (client, participant) = park.private_of(who)?;
            let record = client.certificate(participant, *certificate)?;
            return output.print(&record, |writer| write_record(writer, &park, &record));
        }
        CertificateCommand::Match(args) => {
            return reports::run_match_report(args, settings, output);
        }
        CertificateCommand::Deliveries(args) => return reports::deliveries(args, settings, output),
        CertificateCommand::Transfer {
            certificate,
            to,
            quantity,
        } => {
            let registry = Park::open(settings)?.registry()?;
            Action::TransferCertificates(vec![TransferItem {
                certificate: *certificate,
                to: participant::find(&registry, to)?,
                quantity: *quantity,
            }])
        }
        CertificateCommand::Cancel {
            certificate,
            quantity,
            point,
            beneficiary,
            own_use: _,
        } => {
            let purpose = match beneficiary {
                Some(name) => CancelPurpose::Declared(name.clone()),
                None => CancelPurpose::Use(own_point(*point, settings)?),
            };
            Action::CancelCertificates(vec![CancelItem {
                certificate: *certificate,
                quantity: *quantity,
                purpose,
            }])
        }
    };
    let park = Park::open(settings)?;
    let done = match action {
        Action::TransferCertificates(_) => tr!("The park certificates are transferred."),
        _ => tr!("The park certificates are cancelled."),
    };
    park.submit_plain(&park.key(TENANT_KEY)?, action)?
        .print_with_message(&done, output)
}

fn list(
    args: &CertificateListArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let who: &WhoArgs = &args.who;
    let (from, to) = park.period(&args.period)?;
    let (client, participant) = park.private_of(who)?;
    let held = client.certificates(participant, from, to)?;
    output.print(&held, |writer| write_list(writer, &park, &held))
}

fn write_list(writer: &mut dyn Write, park: &Park<'_>, held: &Certificates) -> io::Result<()> {
    let mut table = Table::new(&[
        &tr!("certificate"),
        &tr!("delivered"),
        &tr!(">quantity"),
        &tr!("state"),
        &tr!("expires"),
    ]);
    for row in &held.certificates {
        let state = if row.is_provisional {
            tr!("provisional")
        } else {
            tr!("active")
        };
        table.row(vec![
            row.certificate.to_string(),
            park.interval_text(row.interval),
            row.quantity.to_string(),
            state,
            wattle_words::moment::time_text(row.expires_ms, park.offset()),
        ]);
    }
    table.write(
        writer,
        &tr!("no park certificates in this period; choose another period"),
    )?;
    if held.is_cut {
        paragraph(
            writer,
            &tr!("the list is truncated; choose a shorter period"),
        )?;
    }
    if held.active_from.is_none() {
        paragraph(
            writer,
            &tr!(
                "certificate transfers are not enabled in this park; ask the registrar to enable \
                 them"
            ),
        )?;
    }
    if !held.uncovered.is_empty() {
        let mut table = Table::new(&[
            &tr!(">point"),
            &tr!("interval"),
            &tr!(">unmatched consumption"),
        ]);
        for row in &held.uncovered {
            table.row(vec![
                row.point.0.to_string(),
                park.interval_text(row.interval),
                row.quantity.to_string(),
            ]);
        }
        writeln!(writer)?;
        table.write(writer, "")?;
    }
    write_months(writer, &held.months)
}

fn write_months(writer: &mut dyn Write, months: &[RolledUpMonth]) -> io::Result<()> {
    if months.is_empty() {
        return Ok(());
    }
    let header = [
        tr!(">point"),
        tr!("month"),
        tr!("kind"),
        tr!(">carried"),
        tr!(">added"),
        tr!(">units"),
        tr!(">left"),
        tr!("linked"),
    ];
    let mut table = Table::of(header);
    for row in months {
        for (kind, tradable, roll_up) in [
            (tr!("tradable"), true, &row.tradable),
            (tr!("self-use"), false, &row.self_use),
        ] {
            let links = row.links.iter().filter(|link| link.tradable == tradable);
            let links: Vec<String> = links
                .map(|link| tr!("{0} (no. {1})", link.units, link.number))
                .collect();
            table.row(vec![
                row.point.0.to_string(),
                row.month.to_string(),
                kind,
                roll_up.carried.to_string(),
                roll_up.month.to_string(),
                roll_up.units.to_string(),
                roll_up.left.to_string(),
                links.join(", "),
            ]);
        }
    }
    writeln!(writer)?;
    table.write(writer, "")
}

fn write_record(
    writer: &mut dyn Write,
    park: &Park<'_>,
    record: &CertificateRecord,
) -> io::Result<()> {
    let interval = |interval: DeliveryInterval| park.interval_text(interval);
    let mut table = Table::new(&[&tr!("certificate"), &record.certificate.to_string()]);
    let expires = wattle_words::moment::time_text(record.expires_ms, park.offset());
    let rows = [
        (tr!("generated at"), interval(record.origin)),
        (tr!("metering point"), record.point.0.to_string()),
        (tr!("producer"), record.producer.to_string()),
        (tr!("delivered"), interval(record.interval)),
        (tr!("expires"), expires),
        (tr!("held at final settlement"), record.held.to_string()),
        (tr!("cancelled (used)"), record.cancelled.to_string()),
        (tr!("expired"), record.expired.to_string()),
        (tr!("withdrawn"), record.withdrawn.to_string()),
        (tr!("registered elsewhere"), record.linked.to_string()),
        (tr!("your holding"), record.holding.to_string()),
    ];
    for (name, value) in rows {
        table.row(vec![name, value]);
    }
    table.write(writer, "")?;
    paragraph(
        writer,
        &tr!(
            "\nPark certificates are internal to this park. They are not national Green \
             Electricity Certificates (GECs)."
        ),
    )
}
