//! Who owns a plant that the files list without a load.
//!
//! The rest of a header, or a file's name, does not say that a plant is a tenant of its own. Taken
//! for one, a factory's roof would seem to gain from selling to that factory.

use tr::tr;
use wattle_files::{Answer, FileError, MeterFile, ReadOptions, Series};
use wattle_formats::registration::MeterKind::{Generation, Import, Load};

use super::input::question;
use super::meters::kind_of;
use super::{LANDLORD, Park, is_named, stated_placement};

/// The most tenants that a question offers.
const CHOICES_MAX: usize = 9;

fn consumes(series: &Series) -> bool {
    matches!(kind_of(series), Load | Import)
}

/// The plants whose party has no load, and to which the user has given no place.
fn unplaced<'a>(file: &'a MeterFile, options: &ReadOptions) -> impl Iterator<Item = &'a Series> {
    file.series.iter().filter(|plant| {
        let mut own = file
            .series
            .iter()
            .filter(|it| it.point().0 == plant.point().0);
        kind_of(plant) == Generation
            && own.all(|it| !consumes(it) && stated_placement(it, options).is_none())
    })
}

/// Moves plants to the points of the owners whom the user named.
pub(super) fn assign(file: &mut MeterFile, options: &ReadOptions) -> Result<(), FileError> {
    let point_of = |it: &Series| <[&str; 2]>::from(it.point()).map(str::to_owned);
    let mut answers = Vec::from_iter(&options.plant_owners);
    answers.sort_by_key(|it| !it.contains('='));

    for answer in answers {
        let (plant, name) = answer.split_once('=').unwrap_or(("", answer));
        let loads = file.series.iter().filter(|it| consumes(it));
        let Some([participant, building]) =
            loads.clone().find(|it| is_named(it, name)).map(point_of)
        else {
            let choices = loads
                .take(CHOICES_MAX)
                .map(|it| Answer::setting("owner", it.point().0));
            return Err(question(
                tr!("the file has no participant {}", format!("{name:?}")),
                &Vec::from_iter(choices),
            ));
        };

        let moved = unplaced(file, options).filter(|it| plant.is_empty() || is_named(it, plant));
        let moved = Vec::from_iter(moved.map(point_of));
        for series in file
            .series
            .iter_mut()
            .filter(|it| moved.contains(&point_of(it)))
        {
            series.participant = Some(participant.clone());
            series.building = Some(building.clone());
        }
    }
    Ok(())
}

/// Asks about a plant that has become a tenant beside others, although no file `stated` its name.
/// Also returns whether there is only one other, whose roof it probably is.
pub(super) fn owner_question(
    file: &MeterFile,
    park: &Park,
    stated: &[String],
    options: &ReadOptions,
) -> Option<(FileError, bool)> {
    let tenants = &park.parties[LANDLORD + 1..];
    let is_guessed =
        |name: &str| tenants.iter().any(|it| it == name) && stated.iter().all(|it| it != name);
    let plants = Vec::from_iter(unplaced(file, options));
    let plant = plants.iter().find(|it| is_guessed(it.point().0))?;

    let title = plant.title();
    let prefix = if plants.len() > 1 {
        format!("{title}=")
    } else {
        String::new()
    };
    let has_load = |name: &&String| {
        file.series
            .iter()
            .any(|it| consumes(it) && it.point().0 == *name)
    };
    let owners = tenants.iter().filter(has_load).take(CHOICES_MAX);
    let mut choices =
        Vec::from_iter(owners.map(|name| Answer::Setting("owner", format!("{prefix}{name}"))));
    let count = choices.len();
    choices.extend(["landlord", "tenant"].map(|role| Answer::setting(role, &title)));
    if plant.is_named_plant {
        choices.push(Answer::Kind(plant.point().0.to_owned(), "load"));
    }

    let what = tr!(
        "who owns the plant “{}”: a tenant with a load, the landlord, or a tenant of its own?",
        plant.shown_title()
    );
    (count > 0).then(|| (question(what, &choices), count == 1))
}
