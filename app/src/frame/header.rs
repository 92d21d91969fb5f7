//! Renders the header: the three sections, the search field, and the tabs of the current section.

use leptos::prelude::*;

use super::Location;
use crate::dashboard::{self, text};
use crate::learn::{lesson, lessons};
use crate::platform::static_site::StaticSite;
use crate::playground::{self, labels as playground_labels};
use crate::reference::recipes::{self, content};
use crate::reference::{search, symptoms};
use crate::routes::route::{Route, SERVICES};
use crate::ui::labels;
use crate::{frame, testids};

/// The id of the search field.
pub(super) const SEARCH_FIELD: &str = "site-search";

/// A section of the site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Section {
    Dashboard,
    Learn,
    Check,
    Symptoms,
}

impl Section {
    /// The sections of the header. The footer links to the symptoms.
    const IN_HEADER: [Self; 3] = [Self::Dashboard, Self::Learn, Self::Check];

    fn of(page: Route) -> Option<Self> {
        match page {
            Route::Dashboard => Some(Self::Dashboard),
            Route::Lessons
            | Route::Lesson
            | Route::Labs
            | Route::Workbench
            | Route::Compare
            | Route::Challenges
            | Route::Challenge
            | Route::Exercises
            | Route::Exercise
            | Route::Incidents
            | Route::Incident
            | Route::Runs
            | Route::Run
            | Route::Summary
            | Route::Glossary => Some(Self::Learn),
            Route::Playground | Route::Services | Route::Recipes | Route::Recipe => Some(Self::Check),
            Route::Symptoms => Some(Self::Symptoms),
            Route::Home | Route::Search | Route::Install | Route::Missing => None,
        }
    }

    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Dashboard => text::TITLE,
            Self::Learn => lesson::TITLE,
            Self::Check => "Your code",
            Self::Symptoms => "Symptoms",
        }
    }

    pub(crate) fn address(self) -> &'static str {
        match self {
            Self::Dashboard => dashboard::PAGE,
            Self::Learn => lessons::PAGE,
            Self::Check => playground::PAGE,
            Self::Symptoms => symptoms::PAGE,
        }
    }

    pub(super) fn testid(self) -> &'static str {
        match self {
            Self::Dashboard => testids::TO_DASHBOARD,
            Self::Learn => testids::LESSONS,
            Self::Check => "to-sql",
            Self::Symptoms => "to-incidents",
        }
    }

    /// The section's lists, each with its page, address and title.
    fn tabs(self) -> &'static [(Route, &'static str, &'static str)] {
        match self {
            Self::Symptoms => &[
                (Route::Symptoms, symptoms::PAGE, "Symptoms"),
                (Route::Recipes, recipes::PAGE, content::TITLE),
            ],
            Self::Check => &[
                (Route::Playground, playground::PAGE, playground_labels::TITLE),
                (Route::Services, SERVICES, "Your own service"),
                (Route::Recipes, recipes::PAGE, content::TITLE),
            ],
            Self::Dashboard | Self::Learn => &[],
        }
    }
}

/// The skip link and the header. They need no script.
#[component]
pub fn Header(
    /// The document's position, which the header marks.
    location: Location,
) -> impl IntoView {
    // On the home page the logo leads nowhere new, so the keyboard skips it.
    let tabindex = (location.route() == Some(Route::Home)).then_some("-1");
    let links = (location != Location::Join).then(|| view! { <Navigation location /> }.into_any());
    let tabs = location
        .route()
        .filter(|page| location == Location::At(*page))
        .map(|page| view! { <Tabs page /> }.into_any());
    view! {
        <header class="site-header">
            <a class="skip-link" href="#main">{frame::SKIP}</a>
            {crate::home::install::notice()}
            <div class="site-bar">
                <Brand href="/" tabindex />
                {links}
            </div>
        </header>
        {tabs}
    }
}

/// The logo with the product's name.
#[component]
pub fn Brand(
    /// Where it leads.
    href: &'static str,
    /// `-1` takes it out of the keyboard's order.
    tabindex: Option<&'static str>,
) -> impl IntoView {
    view! {
        <a class="brand" href=href tabindex=tabindex>
            <svg viewBox="0 0 32 32" width="28" height="28" aria-hidden="true" focusable="false">
                <path class="brand-a" d="M4 10h8c6 0 6 12 12 12h4"></path>
                <path class="brand-b" d="M4 22h8c6 0 6-12 12-12h4"></path>
            </svg>
            <span class="brand-name">{labels::NAME}</span>
        </a>
    }
}

#[component]
fn Navigation(location: Location) -> impl IntoView {
    // The slash key needs the wasm, which only the app's pages load.
    let (current, placeholder) = match location.route() {
        Some(page) if location == Location::InSubject(page) => (Some(Section::Learn), "Search (/)"),
        Some(page) => (Section::of(page), "Search (/)"),
        None => (None, search::TITLE),
    };
    let links = Section::IN_HEADER.map(|section| {
        let mark = (current == Some(section)).then_some("true");
        view! { <a href=section.address() aria-current=mark data-testid=section.testid()>{section.title()}</a> }
    });
    let class_mark = (location == Location::Class).then_some("true");
    view! {
        <nav class="site-nav" aria-label="Main">
            {links.into_iter().collect_view()}
            <a class="to-class" href="/class" aria-current=class_mark>"Class"</a>
        </nav>
        {StaticSite::current().is_none().then(|| search_field(placeholder))}
    }
}

/// Renders the search field. Only a server can answer it.
fn search_field(placeholder: &'static str) -> impl IntoView {
    view! {
        <form class="site-search" role="search" action=search::PAGE method="get">
            <input
                type="search"
                id=SEARCH_FIELD
                name=search::QUERY_KEY
                aria-label=search::TITLE
                placeholder=placeholder
                data-testid="search-field"
            />
        </form>
    }
}

/// The tabs of a section, shown only on the lists that they lead to.
#[component]
fn Tabs(page: Route) -> impl IntoView {
    let section = Section::of(page).filter(|section| !section.tabs().is_empty())?;
    let &(_, current, _) = section.tabs().iter().find(|(tab, ..)| *tab == page)?;
    let links = section.tabs().iter().map(|&(_, address, title)| {
        let mark = (address == current).then_some("page");
        view! { <a href=address aria-current=mark>{title}</a> }
    });
    Some(view! { <nav class="site-tabs" aria-label=section.title()>{links.collect_view()}</nav> })
}
