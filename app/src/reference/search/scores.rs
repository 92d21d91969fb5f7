//! Scores texts against a query with BM25. Two neighbouring terms also count as a term, with less weight.

use bm25::{Embedder, EmbedderBuilder, Scorer, Tokenizer};

/// The weight of a pair of terms, where a single term has 1.
const PAIR_WEIGHT: f32 = 0.35;
/// How much a text's length lowers its score. The usual 0.75 would favour names of two words over sentences.
const LENGTH_PENALTY: f32 = 0.5;

/// Splits terms that are joined by spaces.
#[derive(Default)]
struct Spaces;

impl Tokenizer for Spaces {
    fn tokenize(&self, text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }
}

/// An index of texts, each given as its terms.
pub struct Texts {
    count: usize,
    embedder: Embedder<u64, Spaces>,
    singles: Scorer<usize, u64>,
    pairs: Scorer<usize, u64>,
}

impl Texts {
    pub fn new(texts: &[Vec<String>]) -> Self {
        let mean_length = texts.iter().map(Vec::len).sum::<usize>() as f32 / texts.len().max(1) as f32;
        let embedder = EmbedderBuilder::<u64, Spaces>::with_avgdl(mean_length).b(LENGTH_PENALTY).build();
        let (mut singles, mut pairs) = (Scorer::new(), Scorer::new());
        for (index, terms) in texts.iter().enumerate() {
            singles.upsert(&index, embedder.embed(&terms.join(" ")));
            pairs.upsert(&index, embedder.embed(&paired(terms).join(" ")));
        }
        Self { count: texts.len(), embedder, singles, pairs }
    }

    /// Returns the score of each text. A term that the query repeats counts once.
    pub fn scores(&self, query: &[String]) -> Vec<f32> {
        let mut scores = vec![0.0; self.count];
        for (scorer, mut terms, weight) in
            [(&self.singles, query.to_vec(), 1.0), (&self.pairs, paired(query), PAIR_WEIGHT)]
        {
            terms.sort();
            terms.dedup();
            for found in scorer.matches(&self.embedder.embed(&terms.join(" "))) {
                scores[found.id] += weight * found.score;
            }
        }
        scores
    }
}

fn paired(terms: &[String]) -> Vec<String> {
    terms.windows(2).map(|pair| pair.join("+")).collect()
}
