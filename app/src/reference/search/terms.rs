//! Splits a text into the terms that search compares, and corrects a query's typos.

use std::collections::{BTreeSet, HashMap};
use std::sync::LazyLock;

use rust_stemmers::{Algorithm, Stemmer};

use super::vocabulary::{FILLERS, SYNONYMS, WHOLE_NAMES};

/// The fewest letters of a word in which a typo is corrected.
const TYPO_LETTERS_MIN: usize = 5;
/// From this many letters on, a word may have two typos.
const TWO_TYPOS_LETTERS_MIN: usize = 10;
/// The fewest letters of an unfinished word that is completed.
const PREFIX_LETTERS_MIN: usize = 3;

/// A phrase, and the term that stands for it.
struct Synonym {
    stems: Vec<String>,
    term: String,
}

/// The synonyms by their first stem.
static PHRASES: LazyLock<HashMap<String, Vec<Synonym>>> = LazyLock::new(|| {
    let mut all: HashMap<String, Vec<Synonym>> = HashMap::new();
    for (word, phrases) in SYNONYMS {
        for phrase in phrases.split(", ") {
            let stems: Vec<String> = phrase.split(' ').map(stem).collect();
            all.entry(stems[0].clone()).or_default().push(Synonym { stems, term: stem(word) });
        }
    }
    all
});

/// Splits texts into words and terms, and knows the words of the documents.
#[derive(Default)]
pub struct Dictionary {
    words: BTreeSet<String>,
    stems: HashMap<String, String>,
    terms: BTreeSet<String>,
    /// The words of each name in mixed case, by that name in lower case.
    compounds: HashMap<String, Vec<String>>,
}

impl Dictionary {
    /// Returns the terms of a document's text, and remembers its words.
    pub fn learn(&mut self, text: &str) -> Vec<String> {
        let mut words = Vec::new();
        for name in names(text) {
            let parts = split_name(name);
            if parts.len() > 1 {
                self.compounds.insert(name.to_lowercase(), parts.clone());
            }
            words.extend(parts);
        }
        for word in &words {
            if !self.stems.contains_key(word) {
                self.stems.insert(word.clone(), stem(word));
                self.terms.insert(stem(word));
                self.words.insert(word.clone());
            }
        }
        self.terms_of(&words)
    }

    /// Returns the terms of a query. A word that no document has is taken for unfinished, or for a typo.
    pub fn read_query(&self, query: &str) -> Vec<String> {
        let mut words = Vec::new();
        for name in names(query) {
            let lower = name.to_lowercase();
            if self.words.contains(&lower) {
                words.push(lower);
            } else if let Some(parts) = self.compounds.get(&lower) {
                words.extend_from_slice(parts);
            } else {
                words.extend(split_name(name));
            }
        }
        let count = words.len();
        for (index, word) in words.iter_mut().enumerate() {
            if self.knows(word) {
                continue;
            }
            let completed = self.completed(word).filter(|_| index + 1 == count);
            if let Some(meant) = completed.or_else(|| corrected(word, &self.words)) {
                word.clone_from(meant);
            }
        }
        self.terms_of(&words)
    }

    fn knows(&self, word: &str) -> bool {
        let stem = stem(word);
        FILLERS.contains(&word) || self.terms.contains(&stem) || PHRASES.contains_key(&stem)
    }

    fn completed(&self, start: &str) -> Option<&String> {
        let first = self.words.range(start.to_owned()..).next()?;
        (start.len() >= PREFIX_LETTERS_MIN && first.starts_with(start)).then_some(first)
    }

    /// Turns words into terms: endings are removed, synonyms become one term, and fillers are dropped.
    fn terms_of(&self, words: &[String]) -> Vec<String> {
        let stems: Vec<String> =
            words.iter().map(|word| self.stems.get(word).cloned().unwrap_or_else(|| stem(word))).collect();
        let (mut terms, mut index) = (Vec::new(), 0);
        while index < stems.len() {
            let candidates = PHRASES.get(&stems[index]).into_iter().flatten();
            let matching = candidates.filter(|synonym| stems[index..].starts_with(&synonym.stems));
            if let Some(synonym) = matching.max_by_key(|synonym| synonym.stems.len()) {
                terms.push(synonym.term.clone());
                index += synonym.stems.len();
                continue;
            }
            if !FILLERS.contains(&words[index].as_str()) {
                terms.push(stems[index].clone());
            }
            index += 1;
        }
        terms
    }
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|name| !name.is_empty())
}

/// Splits a name such as `DBConcurrencyException` into lower-case words. A word starts with a capital and two small
/// letters, or with a capital between small letters, so `PostgreSQL` and `IDs` stay whole.
fn split_name(name: &str) -> Vec<String> {
    if WHOLE_NAMES.contains(&name) {
        return vec![name.to_lowercase()];
    }
    let letters: Vec<char> = name.chars().collect();
    let is_small = |index: usize| letters.get(index).is_some_and(|letter| letter.is_lowercase());
    let (mut words, mut word) = (Vec::new(), String::new());
    for (index, letter) in letters.iter().enumerate() {
        if index > 0
            && letter.is_uppercase()
            && is_small(index + 1)
            && (is_small(index + 2) || is_small(index - 1))
        {
            words.push(std::mem::take(&mut word));
        }
        word.extend(letter.to_lowercase());
    }
    words.push(word);
    words
}

fn stem(word: &str) -> String {
    Stemmer::create(Algorithm::English).stem(word).into_owned()
}

/// Returns the known word that is closest to a misspelled one. Typos are rare in the first letter, and numbers are
/// error codes, so both must be right.
fn corrected<'a>(word: &str, known: &'a BTreeSet<String>) -> Option<&'a String> {
    let letters = word.chars().count();
    if letters < TYPO_LETTERS_MIN || !word.chars().all(char::is_alphabetic) {
        return None;
    }
    let typos_max = if letters >= TWO_TYPOS_LETTERS_MIN { 2 } else { 1 };
    let candidates = known.iter().filter(|other| other.chars().next() == word.chars().next());
    let distances = candidates.map(|other| (strsim::osa_distance(word, other), other));
    distances.min().filter(|(typos, _)| *typos <= typos_max).map(|(_, other)| other)
}
