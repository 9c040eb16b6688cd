//! A directory of tables that later runs extend.
//!
//! A run's files are named by its first entry, and the position is replaced last. The run after a
//! crash therefore replaces the same files, and no row is lost or repeated.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::PathBuf;

use clap::ValueEnum as _;
use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::retrying;
use wattle_client::{durable, system};
use wattle_formats::log::Checkpoint;
use wattle_region::tables::csv::CsvWriter;
use wattle_region::tables::parquet::ParquetWriter;
use wattle_region::tables::{Reader, Registrations, Row, TABLES, Table};
use wattle_verify::Verified;

use crate::regulator::log::args::{TableFormat, TablesArgs};
use crate::regulator::log::view::must_not_exist;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// U+FEFF in UTF-8. Without it Excel takes a file for one in the system's own encoding.
const BYTE_ORDER_MARK: &[u8] = wattle_formats::saved_text::MARK.as_bytes();

const POSITION_FILE: &str = ".position";

/// Where the tables end. The `--resume` file cannot tell, because other commands advance it too.
#[derive(Serialize, Deserialize)]
struct Position {
    checkpoint: String,
    format: String,
    registrations: Registrations,
}

pub(super) struct Dataset<'a> {
    args: &'a TablesArgs,
    /// The end of the existing tables, and the reader for what follows.
    pub(super) earlier: Option<(Checkpoint, Reader)>,
    /// Their number of entries, and the lock on their directory.
    extended: Option<(u64, File)>,
    staging: PathBuf,
}

/// The open file of one table.
pub(super) enum Sink {
    Csv(Box<CsvWriter<File>>),
    Parquet(Box<ParquetWriter<File>>),
}

impl Sink {
    pub(super) fn row(&mut self, row: Row) -> io::Result<()> {
        match self {
            Sink::Csv(writer) => writer.row(row),
            Sink::Parquet(writer) => writer.row(row),
        }
    }
}

impl<'a> Dataset<'a> {
    pub(super) fn open(args: &'a TablesArgs) -> Result<Dataset<'a>, Failure> {
        let path = args.out.join(POSITION_FILE);
        if args.leaves.resume.is_none() || !path.exists() {
            must_not_exist(&args.out)?;
            let staging = args
                .out
                .with_extension(format!("partial-{}", std::process::id()));
            return Ok(Dataset {
                args,
                earlier: None,
                extended: None,
                staging,
            });
        }
        let read = || -> io::Result<_> {
            let lock = system::lock_directory(&args.out)?;
            let position: Position = serde_json::from_slice(&retrying::read(&path)?)?;
            let checkpoint = Checkpoint::parse(&position.checkpoint).map_err(io::Error::other)?;
            Ok((lock, checkpoint, position))
        };
        let (lock, checkpoint, position) =
            read().map_err(|error| Failure::file("read", &path, &error))?;
        if position.format != format_name(args.format) {
            return Err(Failure::usage(
                tr!("the tables in {} have another format", args.out.display()),
                tr!("use --format {}, or choose another --out", position.format),
            ));
        }
        Ok(Dataset {
            args,
            extended: Some((checkpoint.size(), lock)),
            earlier: Some((checkpoint, position.registrations.into())),
            staging: args.out.join(".partial"),
        })
    }

    fn name(&self, table: &Table) -> String {
        let extension = self.args.format.extension();
        match &self.extended {
            Some((from, _)) => format!("{}_{from:012}.{extension}", table.name),
            None => format!("{}.{extension}", table.name),
        }
    }

    /// Creates a file for each of [`TABLES`], where readers of the directory do not see it yet.
    pub(super) fn sinks(&self) -> io::Result<Vec<Sink>> {
        let _ = fs::remove_dir_all(&self.staging);
        durable::create_folder(&self.staging)?;
        let sink = |table: &Table| {
            let mut file = folder::create_private(&self.staging.join(self.name(table)))?;
            if self.args.format == TableFormat::Excel {
                file.write_all(BYTE_ORDER_MARK)?;
            }
            Ok(match self.args.format {
                TableFormat::Parquet => {
                    Sink::Parquet(ParquetWriter::new(table.name, table.columns, file)?.into())
                }
                _ => Sink::Csv(CsvWriter::new(table.columns, file)?.into()),
            })
        };
        TABLES.iter().map(sink).collect()
    }

    /// Finishes a file and returns its final path. An extension without rows gets no file.
    pub(super) fn close(
        &self,
        table: &Table,
        sink: Sink,
        rows: u64,
    ) -> io::Result<Option<PathBuf>> {
        let file = match sink {
            Sink::Csv(writer) => writer.finish()?,
            Sink::Parquet(writer) => writer.finish()?,
        };
        if rows == 0 && self.extended.is_some() {
            return retrying::remove_file(self.staging.join(self.name(table))).map(|()| None);
        }
        file.sync_all()?;
        Ok(Some(self.args.out.join(self.name(table))))
    }

    /// Publishes the files. With a verification, later runs can continue from its end.
    pub(super) fn commit(&self, verified: Option<&Verified>) -> Result<(), Failure> {
        let out = &self.args.out;
        let end = verified.and_then(|it| it.ledger.as_ref().zip(it.note.as_ref()));
        let position = end.map(|(ledger, note)| Position {
            checkpoint: note.text().to_owned(),
            format: format_name(self.args.format),
            registrations: Registrations::of(ledger),
        });
        let save = |directory: &PathBuf| match &position {
            Some(position) => durable::replace(
                &directory.join(POSITION_FILE),
                &serde_json::to_vec(position)?,
            ),
            None => Ok(()),
        };
        let commit = || {
            if self.extended.is_none() {
                save(&self.staging)?;
                return retrying::rename(&self.staging, out);
            }
            for name in TABLES.map(|table| self.name(&table)) {
                let new = self.staging.join(&name);
                let target = out.join(&name);
                if new.exists() {
                    retrying::rename(new, target)?;
                } else if target.exists() {
                    retrying::remove_file(target)?;
                }
            }
            system::sync_directory(out)?;
            save(out)
        };
        commit().map_err(|error| Failure::file("write", out, &error))
    }
}

impl Drop for Dataset<'_> {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.staging);
    }
}

fn format_name(format: TableFormat) -> String {
    let value = format.to_possible_value().expect("no format is hidden");
    value.get_name().to_owned()
}
