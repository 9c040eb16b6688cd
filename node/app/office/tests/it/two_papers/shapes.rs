//! The ways in which a park's sheet leaves a row's payer unclear, and the clerk's true answers.

use super::super::office::Office;
use super::truth::{COLD_STORE, LIGHTS, MILL, Truth};

#[derive(Debug, Clone, Copy)]
pub(super) enum Shape {
    Plain,
    /// The street lights have no name.
    Blank,
    /// They have a ditto mark.
    Ditto,
    /// They have the name of the mill, on whose wall their meter hangs.
    Namesake,
    /// The cold store's row occurs twice.
    Repeated,
    /// A remark about water stands above the cold store's row.
    Remark,
    /// The later sheets give the mill's full name.
    LongerName,
}

impl Shape {
    pub(super) fn of(seed: u64) -> Shape {
        use Shape::*;
        [Plain, Blank, Ditto, Namesake, Repeated, Remark, LongerName][(seed % 7) as usize]
    }

    /// Changes a month's sheet. Returns the answer, if the sheet must then raise a question.
    pub(super) fn apply(
        self,
        sheet: &mut String,
        month: usize,
        truth: &Truth,
        office: &Office,
    ) -> Option<String> {
        let row = |meter: usize| {
            let start = format!("{},K{meter},", truth.meters[meter].name);
            let row = sheet.lines().find(|row| row.starts_with(&start)).unwrap();
            format!("\n{row}\n")
        };
        let renamed = |meter: usize, name: &str| row(meter).replace(truth.meters[meter].name, name);
        let mill = truth.meters[MILL].name;
        let common = format!("row:K{LIGHTS}=common");

        let (meter, new, answer, is_asked) = match self {
            Shape::Plain => return None,
            Shape::Blank => (LIGHTS, renamed(LIGHTS, ""), common, month == 0),
            Shape::Ditto => (LIGHTS, renamed(LIGHTS, "同上"), common, month == 0),
            Shape::Namesake => (LIGHTS, renamed(LIGHTS, mill), common, month == 0),
            Shape::Repeated if month == 0 => {
                let twice = row(COLD_STORE).repeat(2).replace("\n\n", "\n");
                (
                    COLD_STORE,
                    twice,
                    format!("row:K{COLD_STORE} (2)=omitted"),
                    true,
                )
            }
            Shape::Remark => {
                let between = format!("\n以下水费另行收取{}以下照常\n", row(COLD_STORE));
                (
                    COLD_STORE,
                    between,
                    format!("row:K{COLD_STORE}=tenant"),
                    month == 0,
                )
            }
            Shape::LongerName if month > 0 => {
                let id = office.at_counter(|park, _| {
                    let mut meters = park.registry.billing.iter().flat_map(|it| &it.meters);
                    let asset = Some(format!("K{MILL}"));
                    meters
                        .find(|it| it.setup(park.now).asset == asset)
                        .unwrap()
                        .meter
                });
                let name = format!("{mill}有限公司");
                (
                    MILL,
                    renamed(MILL, &name),
                    format!("row:K{MILL}=#{id}"),
                    true,
                )
            }
            Shape::Repeated | Shape::LongerName => return None,
        };
        *sheet = sheet.replace(&row(meter), &new);
        is_asked.then_some(answer)
    }
}
