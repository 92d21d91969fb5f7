//! Renders the list of incidents, and an incident's page: a ticket, the shop's rows, and the fixes on offer.
//!
//! The style is in `style/pages/incidents.css`.

mod answer;
mod query;
mod rows;
mod scope;
mod solution;
mod state;
pub(super) mod work;

use leptos::prelude::*;
use model::shop::incidents::{CASE_KEY, CaseFile, INCIDENTS, Incident, SEED_KEY, Seed};

use self::state::Investigation;
use self::work::CaseShop;
use super::path::{Kind, links};
use crate::frame::set_title;
use crate::pictures::step_view::with_code;
use crate::platform::browser::{self, StoredList};
use crate::platform::reactive::{Each, effect, piece, piece_when, press, text};
use crate::platform::static_site::StaticSite;
use crate::routes::address;
use crate::routes::not_found::set_status;
use crate::ui::widgets::Button;

pub(crate) const TITLE: &str = "Incidents";
pub(crate) const ABOUT: &str =
    "You get a ticket and a shop's tables. Find the cause in the rows, and deploy its fix.";
const LOADING: &str = "The shop is taking its orders\u{2026}";
pub(crate) const NO_ROWS: &str = "No rows";
pub(crate) const SOLVED: &str = "Solved";
pub(crate) const NOT_SOLVED: &str = "Not solved";

/// The key under which this browser stores that a case of an incident was solved.
pub(crate) fn solved_key(name: &str) -> String {
    format!("incident/{name}")
}

/// Renders all incidents, with this browser's progress, below an optional error.
pub(crate) fn list(error: Option<&'static str>) -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    let stored = RwSignal::new(Vec::<String>::new());
    effect(move || stored.set(browser::load_list(StoredList::Solved)));
    let seed = RwSignal::new(StaticSite::current().is_none().then_some(Seed::FIRST));
    effect(move || seed.update(|seed| *seed = seed.and(state::draw(Seed::ALL))));
    let card = |incident: &'static Incident| {
        // A link resumes the learner's latest shop, and otherwise opens one with the drawn seed.
        let opened = CaseShop::opened(incident);
        let cases = (0..incident.cases.len()).map(|index| {
            let latest = opened.iter().copied().find(|shop| shop.index == index);
            let href = text(move || latest.unwrap_or(CaseShop { index, seed: seed.get() }).address(incident));
            view! { <a href=href>{case_text(index + 1)}</a> }
        });
        let cases = cases.each();
        let latest = opened.first().copied();
        let href = text(move || match latest {
            Some(shop) => shop.address(incident),
            None => Seed::add_to(seed.get(), &incident.address()),
        });
        let is_solved = move || stored.with(|keys| keys.contains(&solved_key(incident.name)));
        let mark = piece_when(is_solved, || view! { <b>{SOLVED}</b> });
        view! {
            <li class="panel">
                <h2><a href=href>{incident.title}</a></h2>
                <p>{incident.about}</p>
                <p class="incident-links">{cases}{mark}</p>
            </li>
        }
    };
    let cards = INCIDENTS.iter().map(card).each();
    let error = error.map(|error| view! { <p class="fault" role="alert">{error}</p> });
    view! {
        <div class="incident" data-testid="incidents">
            <h1>{TITLE}</h1>
            {error}
            <p>{ABOUT}</p>
            <ol class="incident-columns">{cards}</ol>
        </div>
    }
    .into_any()
}

/// Renders the incident with this name. An unknown incident, case or seed gets the list.
pub(crate) fn show(name: &str) -> AnyView {
    let found = Incident::named(name).and_then(|incident| match address::initial_value(CASE_KEY) {
        Some(number) => Some((incident, Some(incident.case_index(&number)?))),
        None => Some((incident, None)),
    });
    let seed = match address::initial_value(SEED_KEY) {
        Some(number) => Seed::parse(&number).map(Some),
        None => Some(None),
    };
    let (Some((incident, index)), Some(seed)) = (found, seed) else {
        set_status(404);
        return list(Some("There is no incident, case or seed at this address. Choose one of these."));
    };
    set_title(|| crate::ui::labels::titled(incident.title));
    let page = Investigation::start(incident, index, seed);
    let has_hint = RwSignal::new(false);
    let hint = piece_when(
        move || has_hint.get(),
        move || view! { <p class="incident-hint" data-testid="incident-hint">{with_code(incident.hint)}</p> },
    );
    let body = piece(move || match page.file.get() {
        Some(Ok(file)) => untrack(|| case(page, file)),
        Some(Err(failure)) => {
            let retry = Button::new("incident-reload", "Try again").on_press(move || page.load());
            let sentence = not_opened(&failure.detail);
            view! { <p class="panel incident-links" role="alert" data-testid="incident-failure">{sentence}{retry}</p> }.into_any()
        }
        None => view! { <p class="panel incident-loading" role="status">{LOADING}</p> }.into_any(),
    });
    let (expanded, toggle) =
        (text(move || has_hint.get().to_string()), press(move || has_hint.set(!has_hint.get_untracked())));
    let another = text(move || page.another_case());
    view! {
        <div class="incident" data-testid="incident">
            <header class="incident-head">
                <h1>{incident.title}</h1>
                {links::trail(Kind::Incident, incident.name)}
                <p class="incident-links">
                    <button type="button" class="link-button" aria-expanded=expanded on:click=toggle>"Hint"</button>
                    <a href=another data-testid="incident-another">"Another case: another cause"</a>
                </p>
            </header>
            <p class="sql-no-script">"An incident needs JavaScript."</p>
            {hint}
            {body}
        </div>
    }
    .into_any()
}

fn case(page: Investigation, file: CaseFile) -> AnyView {
    let (source, ticket) = (page.incident.source, (page.incident.ticket)(&file.ticket));
    let editor = page.has_server.then(|| query::panel(page, &file));
    let onward = piece_when(move || page.asks_scope(), move || view! { <p>{next(page.incident)}</p> });
    let (origin, tables) = (origin_text(&file.store), rows::tabs(file.tables));
    view! {
        <div class="incident-desk">
            <p class="incident-ticket" data-testid="incident-ticket"><span>{source}</span><q>{ticket}</q></p>
            {tables}
            {answer::choices(page)}
        </div>
        {answer::verdict(page, next)}
        {editor}
        {onward}
        {solution::show(page)}
        <p class="quiet">{origin}</p>
    }
    .into_any()
}

fn next(incident: &Incident) -> AnyView {
    links::next(Kind::Incident, incident.name)
}

/// Renders the note on a symptom's look-alikes, with the link to their incident.
pub(crate) fn look_alikes(symptom: &str) -> Option<AnyView> {
    let (name, note) = look_alikes_text(symptom)?;
    let incident = Incident::named(name)?;
    let link =
        view! { <a href=incident.address() data-testid="symptom-incident">{named(incident.title)}</a> };
    Some(view! { <p><b>"Look-alikes: "</b>{note}" "{link}</p> }.into_any())
}

pub(crate) fn solved_at(tries: u32) -> String {
    format!("{SOLVED} at try {tries}")
}

fn case_text(number: usize) -> String {
    format!("Case {number}")
}

fn origin_text(store: &str) -> String {
    format!(
        "Recorded from a real shop on {store}, with an injected fault. Each fix runs alone, on a new shop with the same orders."
    )
}

fn not_opened(reason: &str) -> String {
    format!("The incident did not open. {reason}")
}

fn named(title: &str) -> String {
    format!("Incident: {title}")
}

/// The incident that has a symptom's look-alikes, and the way to tell their causes apart.
fn look_alikes_text(symptom: &str) -> Option<(&'static str, &'static str)> {
    Some(match symptom {
        "two-orders" => (
            "two-parcels",
            "A redelivered event also sends two parcels, but for one order. A retried request leaves two orders with one key.",
        ),
        "shipped-twice" => (
            "two-parcels",
            "A retried request also ships twice, but leaves two orders with one key. A second delivery leaves one order with two shipments.",
        ),
        "job-ran-twice" | "slow-job-twice" => (
            "two-parcels",
            "A retried request can queue the job twice, under two message IDs. In a redelivery, both runs have the same ID.",
        ),
        "status-went-back" => (
            "still-paid",
            "A lost event and a dead letter also leave an old status. Only after a late event has the same consumer made the newer event's other effects, such as its parcel.",
        ),
        "event-never-sent" => (
            "still-paid",
            "Look in the dead-letter queue first. And if only the status is old, while the same consumer made the event's other effects, a late event overwrote it.",
        ),
        "poison-message" => (
            "still-paid",
            "Once such a message is set aside, its order looks like one with a lost event. A lost event is not in the dead-letter queue.",
        ),
        "oversold" | "overwritten" => (
            "wrong-count",
            "A lost update between two sales leaves the stock too high. If it is too low, look for a cancelled order that kept its unit.",
        ),
        "paid-not-shipped" => (
            "wrong-count",
            "A missing compensation can also leave the stock too low, beside a cancelled order. If it is too high, look for a lost update.",
        ),
        _ => return None,
    })
}
