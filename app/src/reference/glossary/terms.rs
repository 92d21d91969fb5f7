//! The glossary: the field's terms, the other names that people know them by, and where to try them.

mod concurrency;
mod lab;
mod messaging;

/// The page's title.
pub const TITLE: &str = "Glossary";
/// Below the title.
pub const ABOUT: &str =
    "The terms that the labs use, with their names in Kafka, RabbitMQ, SQS, Stripe and Debezium.";

/// One entry.
#[derive(Debug, Clone, Copy)]
pub struct Term {
    /// The standard term.
    pub name: &'static str,
    /// What it means.
    pub meaning: &'static str,
    /// Other names; a product's own name has the product in brackets.
    pub also: &'static [&'static str],
    /// The lesson that teaches it; empty if there is none.
    pub lesson: &'static str,
    /// The strategies that show it, as `scenario/strategy`.
    pub strategies: &'static [&'static str],
}

/// The sections, each with its heading.
pub(crate) const SECTIONS_OF_TERMS: [(&str, &[Term]); 3] = [
    ("Transactions and locks", concurrency::TERMS),
    ("Messages, duplicates and the outbox", messaging::TERMS),
    ("Interleave", lab::TERMS),
];

const fn term(name: &'static str, meaning: &'static str) -> Term {
    Term { name, meaning, also: &[], lesson: "", strategies: &[] }
}

impl Term {
    const fn also(self, also: &'static [&'static str]) -> Self {
        Self { also, ..self }
    }

    const fn taught(self, lesson: &'static str, strategies: &'static [&'static str]) -> Self {
        Self { lesson, strategies, ..self }
    }

    /// The name of the scene that teaches a term without a lesson.
    pub(crate) fn scene(&self) -> Option<&'static str> {
        messaging::SCENES.iter().find(|(term, _)| *term == self.name).map(|(_, scene)| *scene)
    }

    /// Its id on the glossary page.
    pub fn anchor(&self) -> String {
        self.name.to_lowercase().replace(' ', "-")
    }

    /// Its address.
    pub fn address(&self) -> String {
        format!("/glossary#{}", self.anchor())
    }
}

/// Every term, section by section.
pub fn terms() -> impl Iterator<Item = &'static Term> {
    SECTIONS_OF_TERMS.into_iter().flat_map(|(_, terms)| terms)
}

/// The entry that has exactly this name or other name, in any letter case, singular or plural.
pub fn find(name: &str) -> Option<&'static Term> {
    let is_it = |known: &str| known.trim_end_matches('s').eq_ignore_ascii_case(name.trim_end_matches('s'));
    terms()
        .find(|term| is_it(term.name))
        .or_else(|| terms().find(|term| term.also.iter().any(|it| is_it(it))))
}
