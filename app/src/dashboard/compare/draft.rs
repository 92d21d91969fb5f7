//! Reads the settings of a comparison from the address, and writes them back.

use model::shop::comparison::{Key, Plan, Question, Request};

use crate::dashboard::text::ignored;
use crate::routes::address::{Pairs, listed, value};

const QUESTION_KEY: &str = "compare";
const VARY_KEY: &str = "vary";
const VALUES_KEY: &str = "values";
/// The pinned values that differ from the question's, as `KEY:VALUE`. The plain keys belong to the user's own shop.
const KEEP_KEY: &str = "keep";
const STORE_KEY: &str = "on";
pub const KEYS: [&str; 5] = [QUESTION_KEY, VARY_KEY, VALUES_KEY, KEEP_KEY, STORE_KEY];
/// The databases, with their names on the screen.
pub const STORES: [(&str, &str); 2] = [("sqlite", "SQLite"), ("postgres", "PostgreSQL")];

/// What a press of Measure would measure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    pub plan: Plan,
    pub store: String,
}

impl Draft {
    pub fn of(question: &Question, store: String) -> Self {
        Self { plan: question.plan(), store }
    }

    /// The draft that an address asks for, if it names a question. Without a database, it has `own_store`.
    pub fn read(pairs: &[(String, String)], own_store: &str) -> Option<Result<Self, String>> {
        value(pairs, QUESTION_KEY).map(|name| {
            let mut plan =
                Question::named(&name).map_err(|expected| ignored(QUESTION_KEY, &name, &expected))?.plan();
            for pinned in listed(pairs, KEEP_KEY) {
                let (name, text) = pinned.split_once(':').unwrap_or((&pinned, ""));
                let key = Key::named(name)
                    .map_err(|keys| ignored(KEEP_KEY, &pinned, &format!("KEY:VALUE, where KEY is {keys}")))?;
                key.patch(&Key::parse(text)).map_err(|expected| ignored(name, text, &expected))?;
                plan = plan.with(key, &Key::parse(text));
            }
            let values = value(pairs, VALUES_KEY)
                .map(|_| listed(pairs, VALUES_KEY).iter().map(|text| Key::parse(text)).collect());
            let plan = Plan::of(Request { vary: value(pairs, VARY_KEY), values, ..plan.request() });
            let store = value(pairs, STORE_KEY).unwrap_or_else(|| own_store.to_owned());
            if STORES.iter().all(|(name, _)| *name != store) {
                return Err(ignored(STORE_KEY, &store, "sqlite or postgres"));
            }
            Ok(Self {
                plan: plan.map_err(|error| format!("The address was ignored: {}", error.message))?,
                store,
            })
        })
    }

    /// The keys whose pinned values differ from the question's.
    pub fn changed_keys(&self) -> Vec<Key> {
        let own = self.plan.asks().plan();
        Key::all().filter(|key| self.plan.get(*key) != own.get(*key)).collect()
    }

    pub fn pairs(&self) -> Pairs {
        let (plan, own) = (&self.plan, self.plan.asks().plan());
        let pinned = |key: Key| format!("{}:{}", key.name(), Key::format(&plan.get(key)));
        let keep = Vec::from_iter(self.changed_keys().into_iter().map(pinned)).join(",");
        let values = Vec::from_iter(plan.values.iter().map(Key::format)).join(",");
        let pairs = [
            (QUESTION_KEY, Some(plan.question.clone())),
            (VARY_KEY, (plan.vary != own.vary).then(|| plan.vary.name().to_owned())),
            (VALUES_KEY, ((plan.vary, &plan.values) != (own.vary, &own.values)).then_some(values)),
            (KEEP_KEY, (!keep.is_empty()).then_some(keep)),
            (STORE_KEY, Some(self.store.clone())),
        ];
        pairs.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(query: &str) -> Result<Draft, String> {
        let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
        Draft::read(&Vec::from_iter(pairs.map(|(key, value)| (key.into(), value.into()))), "sqlite")
            .expect("a question")
    }

    #[test]
    fn the_address_holds_every_change() {
        let query = "compare=storm&vary=hot_share&values=0,50&keep=stock:optimistic,client_timeout_ms:null&on=postgres";
        let pairs = read(query).expect("a draft").pairs();
        assert_eq!(
            Vec::from_iter(pairs.iter().map(|(key, value)| format!("{key}={value}"))).join("&"),
            query
        );
    }

    #[test]
    fn a_wrong_name_or_value_is_refused_with_what_is_allowed() {
        for (query, allowed) in [
            ("compare=pole", "polling"),
            ("compare=consumers&values=1,9", "1 to 6"),
            ("compare=locks&keep=colour:red", "hot_share"),
            ("compare=locks&keep=hot_share:200", "0 to 100"),
            ("compare=locks&on=oracle", "postgres"),
        ] {
            assert!(read(query).is_err_and(|error| error.contains(allowed)), "{query}");
        }
    }
}
