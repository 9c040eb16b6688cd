//! Apache Parquet, compressed with Zstandard. Equal rows give equal bytes.

use std::io::{self, Write};
use std::sync::Arc;

use parquet::basic::{Compression, LogicalType, Repetition, TimeUnit, Type as Physical, ZstdLevel};
use parquet::data_type::{
    BoolType, ByteArray, ByteArrayType, DataType, FixedLenByteArrayType, Int64Type,
};
use parquet::errors::ParquetError;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::{SerializedColumnWriter, SerializedFileWriter};
use parquet::schema::types::Type;

use tr::tr;

use super::{Cell, Column, Form, Row, Value};

/// Rows of one group, which are held in memory until it is full.
const GROUP_ROWS: usize = 16_384;
/// The most digits of a decimal in an INT64.
const DIGITS_MAX: i32 = 18;
/// The most digits of a decimal in 16 bytes.
const WIDE_DIGITS_MAX: i32 = 38;

/// A file of row groups.
pub struct ParquetWriter<W: Write + Send> {
    columns: Vec<Column>,
    writer: SerializedFileWriter<W>,
    group: Vec<Row>,
}

/// The schema of a column. Every column is nullable.
fn field(column: &Column) -> Result<Arc<Type>, ParquetError> {
    let optional = |physical| {
        Type::primitive_type_builder(column.name, physical).with_repetition(Repetition::OPTIONAL)
    };
    let (physical, logical) = match column.form {
        Form::Integer => (Physical::INT64, LogicalType::integer(64, true)),
        Form::Decimal(decimals) => {
            let scale = i32::from(decimals);
            (Physical::INT64, LogicalType::decimal(scale, DIGITS_MAX))
        }
        Form::Wide(scale) => (
            Physical::FIXED_LEN_BYTE_ARRAY,
            LogicalType::decimal(scale.into(), WIDE_DIGITS_MAX),
        ),
        Form::Flag => return Ok(Arc::new(optional(Physical::BOOLEAN).build()?)),
        Form::Utc => (
            Physical::INT64,
            LogicalType::timestamp(true, TimeUnit::MILLIS),
        ),
        Form::Label | Form::Text => (Physical::BYTE_ARRAY, LogicalType::String),
    };
    let field = optional(physical).with_logical_type(Some(logical));
    let field = match column.form {
        Form::Decimal(scale) => field.with_precision(DIGITS_MAX).with_scale(scale.into()),
        Form::Wide(scale) => field
            .with_length(16)
            .with_precision(WIDE_DIGITS_MAX)
            .with_scale(scale.into()),
        _ => field,
    };
    Ok(Arc::new(field.build()?))
}

impl<W: Write + Send> ParquetWriter<W> {
    /// Begins a file with the columns of a table.
    pub fn new(name: &str, columns: &[Column], file: W) -> io::Result<ParquetWriter<W>> {
        let fields = columns.iter().map(field).collect::<Result<_, _>>()?;
        let schema = Type::group_type_builder(name).with_fields(fields).build()?;
        let properties = WriterProperties::builder()
            .set_compression(Compression::ZSTD(ZstdLevel::default()))
            .set_created_by(concat!("wattle ", env!("CARGO_PKG_VERSION")).to_owned())
            .build();
        let writer = SerializedFileWriter::new(file, Arc::new(schema), Arc::new(properties));
        Ok(ParquetWriter {
            columns: columns.to_vec(),
            writer: writer?,
            group: Vec::new(),
        })
    }

    /// Adds a row, which has a cell for each column.
    pub fn row(&mut self, row: Row) -> io::Result<()> {
        assert_eq!(row.len(), self.columns.len(), "one cell for each column");
        self.group.push(row);
        if self.group.len() == GROUP_ROWS {
            self.write_group()
        } else {
            Ok(())
        }
    }

    /// Writes the remaining rows and the footer, and returns the output.
    pub fn finish(mut self) -> io::Result<W> {
        self.write_group()?;
        Ok(self.writer.into_inner()?)
    }

    fn write_group(&mut self) -> io::Result<()> {
        let rows = std::mem::take(&mut self.group);
        if rows.is_empty() {
            return Ok(());
        }
        let mut group = self.writer.next_row_group()?;
        for (place, column) in self.columns.iter().enumerate() {
            let next = group.next_column()?;
            let mut writer = next.expect("a group has a writer for each column");
            let cells = rows.iter().map(|row| &row[place]);
            write_column(&mut writer, column, cells)?;
            writer.close()?;
        }
        group.close()?;
        Ok(())
    }
}

fn write_column<'a>(
    writer: &mut SerializedColumnWriter<'_>,
    column: &Column,
    cells: impl Iterator<Item = &'a Cell> + Clone,
) -> io::Result<()> {
    match column.form {
        Form::Integer | Form::Utc => write_values::<Int64Type>(writer, cells, |value| {
            i64::try_from(number(value)).map_err(io::Error::other)
        }),
        Form::Decimal(_) => write_values::<Int64Type>(writer, cells, |value| {
            i64::try_from(decimal(column, value, DIGITS_MAX)?).map_err(io::Error::other)
        }),
        Form::Wide(_) => write_values::<FixedLenByteArrayType>(writer, cells, |value| {
            Ok(decimal(column, value, WIDE_DIGITS_MAX)?
                .to_be_bytes()
                .to_vec()
                .into())
        }),
        Form::Flag => write_values::<BoolType>(writer, cells, |value| Ok(number(value) != 0)),
        Form::Label | Form::Text => write_values::<ByteArrayType>(writer, cells, |value| {
            Ok(match value {
                Value::Words(words) => ByteArray::from(words.as_str()),
                value => ByteArray::from(number(value).to_string().as_str()),
            })
        }),
    }
}

fn write_values<'a, T: DataType>(
    writer: &mut SerializedColumnWriter<'_>,
    cells: impl Iterator<Item = &'a Cell> + Clone,
    convert: impl Fn(&Value) -> io::Result<T::T>,
) -> io::Result<()> {
    let present: Vec<i16> = cells.clone().map(|cell| cell.is_some().into()).collect();
    let values = cells
        .flatten()
        .map(convert)
        .collect::<io::Result<Vec<_>>>()?;
    writer
        .typed::<T>()
        .write_batch(&values, Some(&present), None)?;
    Ok(())
}

fn number(value: &Value) -> i128 {
    match value {
        Value::Number(number) => (*number).into(),
        Value::Wide(number) => *number,
        Value::Flag(flag) => (*flag).into(),
        Value::Words(_) => panic!("a numeric column was given text"),
    }
}

fn decimal(column: &Column, value: &Value, digits: i32) -> io::Result<i128> {
    let number = number(value);
    if number.unsigned_abs() < 10u128.pow(digits.unsigned_abs()) {
        return Ok(number);
    }
    let reason = tr!(
        "a value in {0} exceeds {1} digits; export as CSV instead",
        column.name,
        digits
    );
    Err(io::Error::new(io::ErrorKind::InvalidData, reason))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tables::{TABLES, flag, wide};
    use parquet::file::reader::{FileReader as _, SerializedFileReader};
    use parquet::record::RowAccessor as _;
    use std::fs::File;

    #[test]
    fn wide_parquet_decimals_are_exact_compressed_and_reproducible() {
        let write = |value: i128| {
            let mut writer =
                ParquetWriter::new("sums", &[wide("sum_cny", 9), flag("is_final")], Vec::new())?;
            writer.row(vec![Some(Value::Wide(value)), Some(Value::Flag(true))])?;
            writer.finish()
        };
        let least = 1 - 10i128.pow(38);
        assert!(write(least - 1).is_err());
        assert_eq!(write(least).unwrap(), write(least).unwrap());
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(&write(least).unwrap()).unwrap();
        let reader = SerializedFileReader::new(file).unwrap();
        let compression = reader.metadata().row_group(0).column(0).compression();
        assert!(matches!(compression, Compression::ZSTD(_)));
        let row = reader.get_row_iter(None).unwrap().next().unwrap().unwrap();
        let sum = row.get_decimal(0).unwrap();
        assert_eq!(
            (sum.precision(), sum.data()),
            (38, &least.to_be_bytes()[..])
        );
        assert!(row.get_bool(1).unwrap());
    }

    #[test]
    fn parquet_rows_round_trip_with_their_types() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("postings.parquet");
        let table = &TABLES[3];
        let mut file =
            ParquetWriter::new(table.name, table.columns, File::create(&path).unwrap()).unwrap();
        let row = |entry: i64, amount| {
            let mut row: Row = vec![None; table.columns.len()];
            row[0] = Some(Value::Number(entry));
            row[1] = Some(Value::Number(1_782_835_200_000));
            row[4] = Some(Value::Words("=轧钢".to_owned()));
            row[6] = Some(Value::Number(amount));
            row
        };
        for entry in 0..20_000 {
            file.row(row(entry, -entry)).unwrap();
        }
        file.finish().unwrap();
        let reader = SerializedFileReader::new(File::open(&path).unwrap()).unwrap();
        assert_eq!(reader.metadata().file_metadata().num_rows(), 20_000);
        assert_eq!(reader.num_row_groups(), 2);
        let last = reader.get_row_iter(None).unwrap().last().unwrap().unwrap();
        assert_eq!(last.get_long(0).unwrap(), 19_999);
        assert_eq!(last.get_timestamp_millis(1).unwrap(), 1_782_835_200_000);
        assert_eq!(last.get_string(4).unwrap(), "=轧钢");
        let amount = last.get_decimal(6).unwrap();
        assert_eq!((amount.scale(), amount.precision()), (9, 18));
        assert_eq!(amount.data(), (-19_999i64).to_be_bytes());
        assert!(
            last.get_string(2).is_err(),
            "nothing is said of the account"
        );
    }

    #[test]
    fn amount_that_overflows_its_parquet_column_is_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let file = File::create(folder.path().join("trades.parquet")).unwrap();
        let mut file = ParquetWriter::new("trades", TABLES[0].columns, file).unwrap();
        let mut row: Row = vec![None; TABLES[0].columns.len()];
        row[13] = Some(Value::Number(1_000_000_000_000_000_000));
        file.row(row).unwrap();
        let error = file.finish().unwrap_err();
        assert!(error.to_string().contains("amount_cny"), "{error}");
    }
}
