//! Green Button files.

use wattle_files::{ReadOptions, Values, read};
use wattle_formats::registration::MeterKind;

use crate::tables::{reading_lines, refused};

/// A feed with one meter, whose readings are a quarter of an hour apart.
fn feed(kind: &str, values: &[i64]) -> String {
    let reading = |(place, value): (usize, &i64)| {
        let start = 1_717_372_800 + 900 * place;
        format!(
            "<IntervalReading><timePeriod><duration>900</duration><start>{start}</start>\
             </timePeriod><value>{value}</value></IntervalReading>\n"
        )
    };
    let readings: String = values.iter().enumerate().map(reading).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n\
         <feed xmlns=\"http://www.w3.org/2005/Atom\">\n\
         <entry><link rel=\"self\" href=\"/UsagePoint/1/MeterReading/1\"/>\
         <link rel=\"related\" href=\"/ReadingType/1\"/>\
         <content><MeterReading xmlns=\"http://naesb.org/espi\"/></content></entry>\n\
         <entry><link rel=\"self\" href=\"/ReadingType/1\"/><content>\
         <ReadingType xmlns=\"http://naesb.org/espi\">{kind}</ReadingType></content></entry>\n\
         <entry><link rel=\"self\" href=\"/UsagePoint/1/MeterReading/1/IntervalBlock/1\"/><content>\
         <IntervalBlock xmlns=\"http://naesb.org/espi\"><interval><duration>86400</duration>\
         <start>1717372800</start></interval>\n{readings}</IntervalBlock></content></entry></feed>\n"
    )
}

#[test]
fn green_button_values_are_scaled_by_the_unit_and_multiplier_of_their_reading_type() {
    for (kind, values) in [
        (
            "<powerOfTenMultiplier>0</powerOfTenMultiplier><uom>72</uom>",
            [3_000, 250],
        ),
        (
            "<powerOfTenMultiplier>3</powerOfTenMultiplier><uom>72</uom>",
            [3, 0],
        ),
        (
            "<powerOfTenMultiplier>-3</powerOfTenMultiplier><uom>72</uom>",
            [3_000_000, 250_000],
        ),
        ("<uom>38</uom>", [12_000, 1_000]),
    ] {
        let file = read(feed(kind, &values).as_bytes(), &ReadOptions::default()).unwrap();
        let first = "load 2024-06-03 00:00+00:00 3000";
        assert_eq!(reading_lines(&file)[0], first, "{kind}");
        let second = file.series[0].values.readings().iter().nth(1).unwrap().1.0;
        assert_eq!(second, if values[1] == 0 { 0 } else { 250 }, "{kind}");
    }
}

#[test]
fn green_button_reading_type_identifies_a_cumulative_export_register() {
    let kind = "<accumulationBehaviour>1</accumulationBehaviour><flowDirection>19</flowDirection><uom>72</uom>";
    let file = read(
        feed(kind, &[5_000, 5_250]).as_bytes(),
        &ReadOptions::default(),
    )
    .unwrap();
    assert_eq!(file.series[0].kind, Some(MeterKind::Export));
    let Values::Register(registers) = &file.series[0].values else {
        panic!("{file:?}");
    };
    let first = registers.first().unwrap();
    assert_eq!(
        file.clock.time(first),
        "2024-06-03 00:00",
        "the register stands at its end"
    );
}

#[test]
fn green_button_file_with_an_unsupported_unit_or_malformed_xml_is_rejected() {
    let water = feed("<uom>119</uom>", &[1, 2]);
    refused(&water, &[], &["line 6: ", "unit code 119"]);
    refused(
        &feed("", &[1, 2]),
        &[],
        &["no ReadingType names the unit", "--as Wh"],
    );
    let cut = feed("<uom>72</uom>", &[1, 2]).replace("</IntervalBlock>", "");
    refused(&cut, &[], &["invalid Green Button file"]);
    let letters = feed("<uom>72</uom>", &[1, 2]).replace("<value>2<", "<value>two<");
    refused(&letters, &[], &["line 7: value \"two\" is not an integer"]);
}
