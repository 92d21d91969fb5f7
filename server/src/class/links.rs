//! Finds the spec that a link to one of our pages would run, and checks that this server can run it.

use app::labs::recording::question_key;
use app::labs::state::draft::Draft;
use app::routes::address::{Pairs, value};
use axum::http::Uri;
use model::shop::SHOP_BROKER_PORT;
use model::shop::incidents::{self, CASE_KEY, Incident, SEED_KEY, Seed};
use model::shop::scenes::SceneSpec;
use model::spec::Spec;
use model::spec::catalog::{Catalog, EngineCard};
use model::spec::query::workbench_address;
use model::teaching::lesson::LessonPart;
use model::teaching::lesson_file::{Lessons, check_name};
use text::clip;

use super::activity::INCIDENTS;

/// The path prefix of the labs' pages.
pub(super) const LABS: &str = "/labs/";
/// The path prefix of the lessons' pages, and the query key that selects a question by its id or number.
pub(super) const LESSONS: &str = "/lessons/";
pub(super) const PART: &str = "part";
/// The dashboard; its query holds its settings.
pub(crate) const DASHBOARD: &str = "/dashboard";
/// The path of the comparison page, and the query key that lists its strategies.
const COMPARE: &str = "/compare";
const STRATEGIES: &str = "strategies";

/// A link without its query and fragment.
pub(super) fn path_of(link: &str) -> &str {
    link.split(['?', '#']).next().unwrap_or_default()
}

/// The decoded pairs of a link's query.
pub(super) fn query_of(link: &str) -> Pairs {
    let page = link.trim().split('#').next().unwrap_or_default();
    let query = page.split_once('?').map_or("", |(_, query)| query);
    url::form_urlencoded::parse(query.as_bytes()).into_owned().collect()
}

/// The first value of a key in a link's query.
pub(super) fn query_value(link: &str, key: &str) -> Option<String> {
    value(&query_of(link), key)
}

/// A lesson's question, which has several answers.
#[derive(Debug, PartialEq)]
pub(super) struct LessonQuestion {
    /// The address that selects it.
    pub link: String,
    /// The question's key for [`Lessons::question`].
    pub key: String,
    /// The scene with which the lesson opens, if the dashboard has it.
    pub scene: Option<&'static SceneSpec>,
    pub part: LessonPart,
}

/// Returns the run that a vote at this address is about, and its question if the address is a lesson's.
///
/// # Errors
/// A message, if there is no such run or this server cannot play it.
pub(super) fn vote_at(
    link: &str,
    catalog: &Catalog,
    lessons: &Lessons,
) -> Result<(Spec, Option<LessonQuestion>), String> {
    let uri: Option<Uri> = link.trim().parse().ok();
    let Some(name) = uri.as_ref().and_then(|uri| uri.path().strip_prefix(LESSONS)) else {
        return spec_of(link, catalog).map(|spec| (spec, None));
    };
    let lesson = catalog.lessons.iter().find(|lesson| lesson.name == name);
    let lesson = lesson.ok_or_else(|| format!("there is no lesson {:?}.", clip(name)))?;
    let mut number = query_value(link, PART).unwrap_or_else(|| "1".to_owned());
    let file = lessons.get(name);
    if let Some(file) = file.filter(|_| number.starts_with(char::is_alphabetic)) {
        check_name("question", &number, file.numbered().map(|question| &question.id)).map_err(|unknown| {
            format!("{PART} must be an id, or a whole number from 1 to {}: {unknown}", lesson.parts.len())
        })?;
        number = file.number(&number).unwrap_or_default().to_string();
    }
    let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let (index, part) = index.and_then(|index| Some((index, lesson.parts.get(index)?))).ok_or_else(|| {
        format!("{PART} is {:?}; it must be a whole number from 1 to {}.", clip(&number), lesson.parts.len())
    })?;
    // The teacher starts the run from a lab's page, and only a run with the same spec answers the question.
    let spec = spec_of(&workbench_address(&part.spec, catalog), catalog)?;
    let link = format!("{LESSONS}{name}?{PART}={number}");
    let scene = file.and_then(|file| SceneSpec::named(file.scene.as_deref()?));
    Ok((spec, Some(LessonQuestion { link, key: question_key(name, index + 1), scene, part: part.clone() })))
}

/// Returns the spec that the lab page at this address would run.
///
/// # Errors
/// A message, if the address is not a lab's, its settings are invalid, or an engine is unavailable.
pub(super) fn spec_of(link: &str, catalog: &Catalog) -> Result<Spec, String> {
    let not_a_lab = || {
        "That is not a lab address. Open a lab, choose its settings, and copy the page's address.".to_owned()
    };
    let uri: Uri = link.trim().parse().map_err(|_| not_a_lab())?;
    let lab = uri.path().strip_prefix(LABS).ok_or_else(not_a_lab)?;
    spec_in(lab, query_of(link), catalog)
}

/// Builds the spec from a form's fields.
fn spec_in(lab: &str, pairs: Vec<(String, String)>, catalog: &Catalog) -> Result<Spec, String> {
    let (draft, errors) = Draft::read(lab, pairs, catalog);
    if let Some(fault) = errors.into_iter().next() {
        return Err(fault.message);
    }
    let spec = draft.spec(catalog).map_err(|faults| faults.to_string())?;
    check_engines(&spec, catalog).map(|()| spec)
}

/// Checks that the spec's engines are available, including a database that supports its strategy.
///
/// # Errors
/// How to add the missing engine.
pub(super) fn check_engines(spec: &Spec, catalog: &Catalog) -> Result<(), String> {
    if let Some(card) = catalog.missing_engine(spec) {
        return Err(card.remedy.clone());
    }
    let strategy = catalog.strategy(&spec.scenario, &spec.strategy);
    let supports_strategy =
        |store: &&EngineCard| strategy.is_none_or(|card| !card.is_missing_on(&store.name));
    let stores: Vec<&EngineCard> = catalog.engines_of("store").filter(supports_strategy).collect();
    match stores.first() {
        Some(store) if !stores.iter().any(|store| store.available) => Err(store.remedy.clone()),
        _ => Ok(()),
    }
}

/// Returns the reason why this server cannot run a link, if there is one.
pub(super) fn link_problem(link: &str, catalog: &Catalog) -> Option<String> {
    if link.starts_with(LABS) {
        return spec_of(link, catalog).err();
    }
    match path_of(link) {
        COMPARE => check_compared(link, catalog).err(),
        DASHBOARD => check_dashboard(link, catalog).err(),
        path => check_incident(path.strip_prefix(INCIDENTS)?, link).err(),
    }
}

/// Checks the name, the case and the seed in an incident's address.
fn check_incident(name: &str, link: &str) -> Result<(), String> {
    let incident = Incident::named(name).ok_or_else(|| {
        let names = Vec::from_iter(incidents::INCIDENTS.iter().map(|incident| incident.name));
        format!("there is no incident {:?}; it must be one of {}.", clip(name), names.join(", "))
    })?;
    if let Some(seed) = query_value(link, SEED_KEY).filter(|seed| Seed::parse(seed).is_none()) {
        let last = Seed::ALL.len();
        return Err(format!("{SEED_KEY} is {:?}; it must be a whole number from 1 to {last}.", clip(&seed)));
    }
    let last = incident.cases.len();
    match query_value(link, CASE_KEY) {
        Some(case) if incident.case_index(&case).is_none() => {
            Err(format!("{CASE_KEY} is {:?}; it must be a whole number from 1 to {last}.", clip(&case)))
        }
        _ => Ok(()),
    }
}

/// Checks the engines in a dashboard's address. The page itself reports any other wrong value, and goes on.
fn check_dashboard(link: &str, catalog: &Catalog) -> Result<(), String> {
    for (key, value) in query_of(link).iter().filter(|(key, _)| app::dashboard::PORTS.contains(&key.as_str()))
    {
        let shop_brokers = catalog.engines_of(SHOP_BROKER_PORT).filter(|_| key == "broker");
        let cards: Vec<&EngineCard> = catalog.engines_of(key).chain(shop_brokers).collect();
        let Some(card) = cards.iter().find(|card| card.name == *value) else {
            let names: Vec<&str> = cards.iter().map(|card| card.name.as_str()).collect();
            return Err(format!("{key} is {value:?}; it must be one of {}.", names.join(", ")));
        };
        if !card.available {
            return Err(card.remedy.clone());
        }
    }
    Ok(())
}

/// Checks a comparison's address, and that each strategy can run.
fn check_compared(link: &str, catalog: &Catalog) -> Result<(), String> {
    let pairs = query_of(link);
    let value = |key: &str| pairs.iter().find(|(name, _)| name == key).map(|(_, value)| value.as_str());
    let first = || catalog.labs.first().map_or("", |lab| &lab.name);
    let lab = value("lab").unwrap_or_else(first);
    spec_in(lab, pairs.clone(), catalog)?;
    for strategy in value(STRATEGIES).unwrap_or_default().split(',').filter(|name| !name.is_empty()) {
        let mut pairs = pairs.clone();
        pairs.push(("strategy".to_owned(), strategy.to_owned()));
        spec_in(lab, pairs, catalog)?;
    }
    Ok(())
}
