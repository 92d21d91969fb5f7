//! Routes a message of AMQP from its exchange to its queues.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits::DECLARATIONS_MAX;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ExchangeKind {
    Direct,
    Topic,
    Fanout,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Target {
    Queue(String),
    Exchange(String),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Binding {
    pub source: String,
    pub target: Target,
    pub key: String,
}

#[derive(Default)]
pub(crate) struct Exchanges {
    kinds: BTreeMap<String, ExchangeKind>,
    bindings: BTreeSet<Binding>,
    /// Those that are taken to have been declared elsewhere.
    assumed: BTreeSet<String>,
    /// The exchanges that got a message before any declaration.
    used: BTreeSet<String>,
}

impl Exchanges {
    pub(crate) fn is_full(&self) -> bool {
        self.kinds.len().max(self.bindings.len()).max(self.assumed.len()) >= DECLARATIONS_MAX
    }

    /// Tells whether it is new, or has this kind.
    pub(crate) fn declare(&mut self, name: &str, kind: ExchangeKind) -> bool {
        *self.kinds.entry(name.to_owned()).or_insert(kind) == kind
    }

    pub(crate) fn assume(&mut self, name: &str) {
        self.assumed.insert(name.to_owned());
    }

    pub(crate) fn exists(&self, name: &str) -> bool {
        is_built_in(name)
            || self.kinds.contains_key(name)
            || self.assumed.contains(name)
            || self.bindings.iter().any(|binding| binding.source == name)
    }

    pub(crate) fn note_use(&mut self, name: &str) {
        if !self.kinds.contains_key(name) && self.used.len() < DECLARATIONS_MAX {
            self.used.insert(name.to_owned());
        }
    }

    /// The exchanges that clients rely on, and that neither a client nor RabbitMQ itself declares.
    pub(crate) fn undeclared(&self) -> BTreeSet<&str> {
        let bound = self.bindings.iter().map(|binding| &binding.source);
        let all = bound.chain(&self.assumed).chain(&self.used).map(String::as_str);
        all.filter(|name| !is_built_in(name) && !self.kinds.contains_key(*name)).collect()
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.kinds.keys().map(String::as_str)
    }

    pub(crate) fn delete(&mut self, name: &str) {
        self.kinds.remove(name);
        self.assumed.remove(name);
        let target = Target::Exchange(name.to_owned());
        self.bindings.retain(|binding| binding.source != name && binding.target != target);
    }

    pub(crate) fn bind(&mut self, binding: Binding) {
        self.bindings.insert(binding);
    }

    pub(crate) fn unbind(&mut self, binding: &Binding) {
        self.bindings.remove(binding);
    }

    pub(crate) fn unbind_queue(&mut self, name: &str) {
        let target = Target::Queue(name.to_owned());
        self.bindings.retain(|binding| binding.target != target);
    }

    /// An exchange that was declared elsewhere counts as a topic exchange, which also does what a direct one does.
    fn kind(&self, name: &str) -> ExchangeKind {
        match (self.kinds.get(name), name) {
            (Some(kind), _) => *kind,
            (None, "amq.fanout") => ExchangeKind::Fanout,
            (None, "amq.direct") => ExchangeKind::Direct,
            (None, _) => ExchangeKind::Topic,
        }
    }

    /// Each queue once, however many bindings lead to it.
    pub(crate) fn route(&self, exchange: &str, key: &str) -> BTreeSet<String> {
        if exchange.is_empty() {
            return [key.to_owned()].into();
        }
        let mut queues = BTreeSet::new();
        let mut visited = BTreeSet::from([exchange]);
        let mut pending = vec![exchange];
        while let Some(source) = pending.pop() {
            let matches = |binding: &&Binding| match self.kind(source) {
                _ if binding.source != source => false,
                ExchangeKind::Direct => binding.key == key,
                ExchangeKind::Topic => matches_pattern(&binding.key, key),
                ExchangeKind::Fanout => true,
            };
            for binding in self.bindings.iter().filter(matches) {
                match &binding.target {
                    Target::Queue(name) => _ = queues.insert(name.clone()),
                    Target::Exchange(name) => pending.extend(visited.insert(name).then_some(name.as_str())),
                }
            }
        }
        queues
    }
}

fn is_built_in(name: &str) -> bool {
    name.is_empty() || name.starts_with("amq.")
}

/// `*` stands for one word, and `#` for any number of words.
fn matches_pattern(pattern: &str, key: &str) -> bool {
    let words = |text| Vec::from_iter(str::split(text, '.').filter(|_| !text.is_empty()));
    let key: Vec<&str> = words(key);
    // The numbers of the key's words that the pattern so far can have matched.
    let mut matched = BTreeSet::from([0]);
    for part in words(pattern) {
        matched = match (part, matched.first()) {
            ("#", Some(least)) => (*least..=key.len()).collect(),
            _ => {
                let fits = |count: &usize| key.get(*count).is_some_and(|word| part == "*" || part == *word);
                matched.into_iter().filter(fits).map(|count| count + 1).collect()
            }
        };
    }
    matched.contains(&key.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exchange_that_is_only_used_is_undeclared() {
        let mut exchanges = Exchanges::default();
        ["", "amq.topic", "orders", "typo"].into_iter().for_each(|name| exchanges.note_use(name));
        exchanges.bind(Binding {
            source: "bound".into(),
            target: Target::Queue("q".into()),
            key: String::new(),
        });
        exchanges.declare("orders", ExchangeKind::Topic);
        assert_eq!(exchanges.undeclared(), ["bound", "typo"].into());
    }

    #[test]
    fn a_star_is_one_word_and_a_hash_any_number() {
        for (pattern, key) in [("a.*", "a.b"), ("a.#", "a"), ("#.c", "a.b.c"), ("#", ""), ("a.#.#.c", "a.c")]
        {
            assert!(matches_pattern(pattern, key), "{pattern} {key}");
        }
        for (pattern, key) in [("a.*", "a"), ("*", "a.b"), ("*", ""), ("a.#.c", "a.b"), ("", "a")] {
            assert!(!matches_pattern(pattern, key), "{pattern} {key}");
        }
    }
}
