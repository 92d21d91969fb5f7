//! Ranks documents by how well they match a query.
//!
//! A document's score is that of its whole text plus that of its best passage, such as one name or one pitfall. So a
//! report or an error message can be pasted whole: its rare words decide, and unknown ones do no harm.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

use super::index::Document;
use super::questions;
use super::scores::Texts;
use super::terms::Dictionary;
use crate::reference::recipes::content;
use crate::reference::search;
use crate::reference::symptoms::content as symptoms_content;

/// Only the first terms of a query count.
const QUERY_TERMS_MAX: usize = 40;
/// A query with at least this many terms describes a trouble.
const REPORT_TERMS_MIN: usize = 3;
/// For such a query, the weights of the kinds of document that explain and fix a trouble. The others have 1.
const REPORT_WEIGHTS: [(&str, f32); 4] =
    [(symptoms_content::KIND, 1.4), (content::KIND, 1.4), (search::LESSON, 1.2), (questions::KIND, 1.2)];
/// The weights for a shorter query, which names a subject.
const SUBJECT_WEIGHTS: [(&str, f32); 4] =
    [(search::TERM, 1.2), (search::LESSON, 1.2), (symptoms_content::KIND, 1.1), (content::KIND, 1.1)];
/// Each better hit of the same kind multiplies a score by this, so that similar symptoms leave room for their recipe.
const SAME_KIND_WEIGHT: f32 = 0.85;
/// Documents that score less than this share of the best one are left out.
const SCORE_SHARE_MIN: f32 = 0.25;

/// The index of the latest search. A server's documents rarely change, and indexing takes far longer than a query.
static LATEST: Mutex<Option<Arc<Index>>> = Mutex::new(None);

/// The place of a passage in its document.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Body {
        line: usize,
    },
    Summary,
    /// A term's name without its product, such as "ack wait" for "ack wait (NATS)".
    BareName,
    Name,
    Title,
}

struct Passage {
    place: Place,
    terms: Vec<String>,
}

struct Index {
    documents: Vec<Document>,
    dictionary: Dictionary,
    passages: Vec<Passage>,
    /// For each document, its part of `passages`.
    ranges: Vec<Range<usize>>,
    whole_texts: Texts,
    passage_texts: Texts,
}

/// A document that matches.
struct Hit<'a> {
    document: &'a Document,
    /// The title or the name that equals the query. Such a hit ranks above all others.
    exact: Option<Place>,
    score: f32,
    best_passage: Place,
}

/// The documents that match the query, best first. Where a passage of a recipe or a lesson matches best, that passage
/// replaces the summary.
pub fn search(documents: Vec<Document>, query: &str) -> Vec<Document> {
    let index = Index::shared(documents);
    let mut hits = index.hits(query);
    let best = hits.iter().map(|hit| hit.score).fold(0.0, f32::max);
    hits.retain(|hit| hit.score > best * SCORE_SHARE_MIN);
    sort(&mut hits);
    let mut weights: HashMap<&str, f32> = HashMap::new();
    for hit in &mut hits {
        let weight = weights.entry(&hit.document.kind).or_insert(1.0);
        hit.score *= *weight;
        *weight *= SAME_KIND_WEIGHT;
    }
    sort(&mut hits);
    hits.iter().map(Hit::result).collect()
}

/// Exact hits keep the documents' order, so a term's definition comes before its lesson.
fn sort(hits: &mut [Hit<'_>]) {
    hits.sort_by(|one, other| match (one.exact, other.exact) {
        (None, None) => other.score.total_cmp(&one.score),
        _ => other.exact.cmp(&one.exact),
    });
}

impl Index {
    fn shared(documents: Vec<Document>) -> Arc<Self> {
        let mut latest = LATEST.lock().unwrap_or_else(PoisonError::into_inner);
        latest.take_if(|index| index.documents != documents);
        latest.get_or_insert_with(|| Arc::new(Self::new(documents))).clone()
    }

    fn new(documents: Vec<Document>) -> Self {
        let mut dictionary = Dictionary::default();
        let (mut passages, mut ranges) = (Vec::new(), Vec::new());
        let (mut whole_texts, mut passage_texts) = (Vec::new(), Vec::new());
        for document in &documents {
            let (title, first) = (dictionary.learn(&document.title), passages.len());
            // The title counts twice in the whole text.
            let mut whole = title.clone();
            for (place, text) in passages_of(document) {
                let terms = dictionary.learn(text);
                whole.extend_from_slice(&terms);
                // A sentence is read under its title, and seldom repeats it.
                let heading = title.iter().filter(|term| place <= Place::Summary && !terms.contains(term));
                passage_texts.push(heading.chain(&terms).cloned().collect());
                passages.push(Passage { place, terms });
            }
            ranges.push(first..passages.len());
            whole_texts.push(whole);
        }
        let (whole_texts, passage_texts) = (Texts::new(&whole_texts), Texts::new(&passage_texts));
        Self { documents, dictionary, passages, ranges, whole_texts, passage_texts }
    }

    fn hits(&self, query: &str) -> Vec<Hit<'_>> {
        let mut query = self.dictionary.read_query(query);
        query.truncate(QUERY_TERMS_MAX);
        let (whole_scores, passage_scores) =
            (self.whole_texts.scores(&query), self.passage_texts.scores(&query));
        let mut hits = Vec::new();
        for (index, document) in self.documents.iter().enumerate() {
            let range = self.ranges[index].clone();
            let equal = self.passages[range.clone()].iter().filter(|passage| passage.terms == query);
            let exact = equal.map(|passage| passage.place).filter(|place| *place > Place::Summary).max();
            let best = range.max_by(|one, other| passage_scores[*one].total_cmp(&passage_scores[*other]));
            let Some(best) = best else { continue };
            let score = weight(document, &query) * (whole_scores[index] + passage_scores[best]);
            hits.push(Hit { document, exact, score, best_passage: self.passages[best].place });
        }
        hits
    }
}

impl Hit<'_> {
    fn result(&self) -> Document {
        let mut document = self.document.clone();
        if let (None, Place::Body { line }) = (self.exact, self.best_passage)
            && [content::KIND, search::LESSON].contains(&document.kind.as_str())
            && let Some(passage) = self.document.body.lines().nth(line)
            // A recipe's result already links to a symptom.
            && !passage.starts_with(&search::symptom(""))
        {
            passage.clone_into(&mut document.summary);
        }
        document
    }
}

fn passages_of(document: &Document) -> Vec<(Place, &str)> {
    let mut passages =
        vec![(Place::Title, document.title.as_str()), (Place::Summary, document.summary.as_str())];
    passages.extend(document.names.iter().map(|name| (Place::Name, name.as_str())));
    if document.kind == search::TERM {
        let qualified = document.names.iter().filter_map(|name| name.split_once(" ("));
        passages.extend(qualified.map(|(name, _)| (Place::BareName, name)));
    }
    passages.extend(document.body.lines().enumerate().map(|(line, text)| (Place::Body { line }, text)));
    passages
}

fn weight(document: &Document, query: &[String]) -> f32 {
    let weights: &[_] = if query.len() >= REPORT_TERMS_MIN { &REPORT_WEIGHTS } else { &SUBJECT_WEIGHTS };
    weights.iter().find(|(kind, _)| *kind == document.kind).map_or(1.0, |(_, weight)| *weight)
}
