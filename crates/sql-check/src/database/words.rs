//! The words of SQL text, those in strings and routine bodies included.
//!
//! They tell what SQL cannot name. A false match only makes a reset do more work, so it never changes a verdict.

use std::collections::HashSet;

#[derive(Debug, Default, Clone)]
pub(crate) struct Words(HashSet<String>);

impl Words {
    pub(crate) fn of<'a>(texts: impl IntoIterator<Item = &'a str>) -> Self {
        let mut words = Self::default();
        texts.into_iter().for_each(|text| words.add(text));
        words
    }

    pub(crate) fn add(&mut self, text: &str) {
        self.0.extend(split(text).map(str::to_lowercase));
    }

    /// Whether the text may have this name, which may consist of several words.
    pub(crate) fn has(&self, name: &str) -> bool {
        split(name).all(|word| self.0.contains(&word.to_lowercase()))
    }

    /// Whether it has one of the words of a list that is separated by spaces.
    pub(crate) fn has_any(&self, list: &str) -> bool {
        list.split_whitespace().any(|word| self.0.contains(word))
    }
}

fn split(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}
