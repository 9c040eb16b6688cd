//! Writes one sheet as an XLSX workbook (ECMA-376). It never contains formulas.

use std::io;

use rust_xlsxwriter::{DocProperties, ExcelDateTime, Format, Workbook, XlsxError};
use wattle_reports::sheet::{Cell, Sheet};
use wattle_words::date::Date;
use wattle_words::{terminal, text::printable};

/// The day before serial date 1, allowing for Excel's 29 February 1900.
const EPOCH: Date = Date(jiff::civil::date(1899, 12, 30));
/// The widest column, in characters.
const WIDTH_MAX: usize = 60;

/// The bytes of a workbook with this sheet.
pub fn workbook(sheet: &Sheet) -> io::Result<Vec<u8>> {
    write(sheet).map_err(io::Error::other)
}

fn write(sheet: &Sheet) -> Result<Vec<u8>, XlsxError> {
    let [text, date, amount, general] =
        ["@", "yyyy-mm-dd", "#,##0.00", "General"].map(|it| Format::new().set_num_format(it));

    let mut book = Workbook::new();
    // A fixed date makes the same sheet give the same bytes.
    let created = ExcelDateTime::from_ymd(2000, 1, 1)?;
    book.set_properties(&DocProperties::new().set_creation_datetime(&created));
    let page = book.add_worksheet().set_freeze_panes(1, 0)?;
    // A title that Excel does not allow, such as a long one, leaves the default name.
    page.set_name(&sheet.title).ok();

    for (column, heading) in (0..).zip(sheet.headings()) {
        page.write_string_with_format(0, column, heading, &text.clone().set_bold())?;
        let mut width = terminal::width(heading);
        for (line, row) in (1..).zip(&sheet.rows) {
            let cell = &row[usize::from(column)];
            width = width.max(terminal::width(&cell.shown()));
            match *cell {
                // A number that is typed into this cell must not become text.
                Cell::Text(ref value) if value.is_empty() => continue,
                Cell::Text(ref value) => {
                    page.write_string_with_format(line, column, printable(value), &text)
                }
                Cell::Date(value) => {
                    page.write_number_with_format(line, column, value.since(EPOCH) as f64, &date)
                }
                Cell::Number(value, decimals) => {
                    let format = if decimals == 2 { &amount } else { &general };
                    let number = value as f64 / 10_u64.pow(decimals) as f64;
                    page.write_number_with_format(line, column, number, format)
                }
            }?;
        }
        page.set_column_width(column, (width.min(WIDTH_MAX) + 3) as f64)?;
    }

    book.save_to_buffer()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_and_formulas_are_exported_as_text_in_xlsx_and_csv() {
        let texts = ["1100101020200000001", "007", "=1+1<&"];
        let mut row = texts.map(|text| Cell::Text(text.to_owned())).to_vec();
        row.extend([
            Cell::Number(-123_456, 2),
            Cell::Date("2027-01-05".parse().unwrap()),
        ]);
        let sheet = Sheet {
            title: "凭证".to_owned(),
            header: vec!["h".to_owned(); 5],
            rows: vec![row],
        };
        let read = wattle_files::list(&workbook(&sheet).unwrap(), &Default::default()).unwrap();
        assert_eq!(read[1].cells[..3], texts);
        assert_eq!(
            (&read[1].cells[3][..], &read[1].cells[4][..10]),
            ("-1234.56", "2027-01-05")
        );
        assert_eq!(workbook(&sheet).unwrap(), workbook(&sheet).unwrap());
        let mut csv = Vec::new();
        sheet.write_csv(&mut csv).unwrap();
        assert!(csv.ends_with(b"1100101020200000001\t,007\t,'=1+1<&,-1234.56,2027-01-05\r\n"));
    }
}
