//! Renders the header: the three sections, the search field, and the tabs of the current section.

use leptos::prelude::*;

use crate::pages::page_data::Page;
use crate::pages::subpage::{SERVICES, Subpage};
use crate::pages::{dashboard, lessons, playground, recipes, search, symptoms};
use crate::testids;
use crate::words::{self, frame as text};

/// The id of the search field.
pub(super) const SEARCH_FIELD: &str = "site-search";

/// The position of a document in the site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Location {
    /// One of the app's pages.
    App(Page),
    /// A page of the classroom.
    Class,
    /// The join page. Its visitor can open no other page yet, so the header has no links.
    Join,
    /// A page that belongs to no section.
    Other,
}

/// A section of the site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Section {
    Dashboard,
    Learn,
    Check,
    Incidents,
}

impl Section {
    /// The sections of the header. The footer links to the incidents.
    const IN_HEADER: [Self; 3] = [Self::Dashboard, Self::Learn, Self::Check];

    fn of(page: Page) -> Option<Self> {
        match page {
            Page::Dashboard => Some(Self::Dashboard),
            Page::Lessons
            | Page::Lesson
            | Page::Labs
            | Page::Workbench
            | Page::Compare
            | Page::Challenges
            | Page::Runs
            | Page::Run
            | Page::Glossary => Some(Self::Learn),
            Page::Playground => Some(Self::Check),
            Page::Symptoms | Page::Recipes | Page::Recipe => Some(Self::Incidents),
            Page::Home | Page::Search | Page::Missing => None,
        }
    }

    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Dashboard => words::dashboard::TITLE,
            Self::Learn => words::lesson::TITLE,
            Self::Check => text::SQL,
            Self::Incidents => text::INCIDENTS,
        }
    }

    pub(crate) fn address(self) -> &'static str {
        match self {
            Self::Dashboard => dashboard::PAGE,
            Self::Learn => lessons::PAGE,
            Self::Check => playground::PAGE,
            Self::Incidents => symptoms::PAGE,
        }
    }

    pub(super) fn testid(self) -> &'static str {
        match self {
            Self::Dashboard => testids::TO_DASHBOARD,
            Self::Learn => testids::LESSONS,
            Self::Check => "to-sql",
            Self::Incidents => "to-incidents",
        }
    }

    /// The section's lists, each with its page, address and title. A subpage has its parent here.
    fn tabs(self) -> &'static [(Page, &'static str, &'static str)] {
        match self {
            Self::Incidents => &[
                (Page::Symptoms, symptoms::PAGE, words::symptoms::SHORT),
                (Page::Recipes, recipes::PAGE, words::recipes::TITLE),
            ],
            Self::Check => &[
                (Page::Playground, playground::PAGE, words::playground::TITLE),
                (Page::Playground, SERVICES, words::services::TAB),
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
    let tabindex = (location == Location::App(Page::Home)).then_some("-1");
    let links = (location != Location::Join).then(|| view! { <Navigation location /> }.into_any());
    let tabs = match location {
        Location::App(page) => Some(view! { <Tabs page /> }.into_any()),
        Location::Class | Location::Join | Location::Other => None,
    };
    view! {
        <header class="site-header">
            <a class="skip-link" href="#main">{text::SKIP}</a>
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
            <span class="brand-name">{words::NAME}</span>
        </a>
    }
}

#[component]
fn Navigation(location: Location) -> impl IntoView {
    // The slash key needs the wasm, which only the app's pages load.
    let (current, placeholder) = match location {
        Location::App(page) => (Section::of(page), words::search::PLACEHOLDER),
        Location::Class | Location::Join | Location::Other => (None, words::search::TITLE),
    };
    let links = Section::IN_HEADER.map(|section| {
        let mark = (current == Some(section)).then_some("true");
        view! { <a href=section.address() aria-current=mark data-testid=section.testid()>{section.title()}</a> }
    });
    let class_mark = (location == Location::Class).then_some("true");
    view! {
        <nav class="site-nav" aria-label=text::NAVIGATION>
            {links.into_iter().collect_view()}
            <a class="to-class" href="/class" aria-current=class_mark>{text::CLASS}</a>
        </nav>
        <form class="site-search" role="search" action=search::PAGE method="get">
            <input
                type="search"
                id=SEARCH_FIELD
                name=search::QUERY_KEY
                aria-label=words::search::TITLE
                placeholder=placeholder
                data-testid="search-field"
            />
        </form>
    }
}

/// The tabs of a section, shown only on the lists that they lead to.
#[component]
fn Tabs(page: Page) -> impl IntoView {
    let section = Section::of(page).filter(|section| !section.tabs().is_empty())?;
    let current = match use_context::<Subpage>() {
        Some(subpage) => subpage.tab()?,
        None => section.tabs().iter().find(|(tab, ..)| *tab == page)?.1,
    };
    let links = section.tabs().iter().map(|&(_, address, title)| {
        let mark = (address == current).then_some("page");
        view! { <a href=address aria-current=mark>{title}</a> }
    });
    Some(view! { <nav class="site-tabs" aria-label=section.title()>{links.collect_view()}</nav> })
}
