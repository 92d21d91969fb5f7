//! Keeps the classes of equivalent prefixes that a search has found, and counts the interleavings in each.
//!
//! The classes form an acyclic graph whose edges are moves. Each class is continued by only one of its prefixes, and
//! the number of paths to a class is the number of prefixes in it.

use std::collections::HashMap;

use super::reduction::{Key, Rules, Step, key};

/// A class's number. The empty prefix has class 0.
pub(super) type Class = usize;

/// The classes found so far.
pub(super) struct Classes {
    pub rules: Rules,
    by_key: HashMap<Key, Class>,
    /// Every move between two classes: the length of the prefix before it, and the classes before and after.
    moves: Vec<(usize, Class, Class)>,
}

impl Classes {
    pub(super) fn new(rules: Rules) -> Self {
        Self { rules, by_key: HashMap::new(), moves: Vec::new() }
    }

    /// Whether this move after this prefix leads to a class that has not been found.
    pub(super) fn is_new(&self, prefix: &[Step], next: Step) -> bool {
        self.by_key.is_empty() || !self.by_key.contains_key(&key(prefix, next))
    }

    /// Records a move after a prefix of class `from`. Returns the class that it leads to, if that is new.
    pub(super) fn extend(&mut self, from: Class, prefix: &[Step], next: Step) -> Option<Class> {
        // Without rules every prefix is new and counts once, so nothing needs to be stored.
        if self.rules == Rules::NONE {
            return Some(from);
        }
        let unused = self.by_key.len() + 1;
        let to = *self.by_key.entry(key(prefix, next)).or_insert(unused);
        self.moves.push((prefix.len(), from, to));
        (to == unused).then_some(to)
    }

    /// Returns the number of prefixes in each class, by the class's number.
    pub(crate) fn sizes(mut self) -> Vec<u64> {
        let mut sizes = vec![0_u64; self.by_key.len() + 1];
        sizes[0] = 1;
        self.moves.sort_unstable();
        for (_, from, to) in self.moves {
            sizes[to] = sizes[to].saturating_add(sizes[from]);
        }
        sizes
    }
}
