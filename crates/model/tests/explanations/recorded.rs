//! Loads the recorded runs and catalogs in `tests/excerpts`.

use model::checks;
use model::explanation::{SentenceKind, explain};
use model::journal::event::Entry;
use model::journal::verdict::EVIDENCE_MAX;
use model::spec::catalog::Catalog;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::explained::Explained;

/// A recorded run without its SQL and its verdict; the tests judge it again.
#[derive(Deserialize)]
struct Run {
    name: String,
    entries: Vec<Entry>,
}

fn read(file: &str) -> String {
    let path = format!("{}/tests/{file}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The lines of a JSON Lines file below `tests`.
pub(crate) fn lines<T: DeserializeOwned>(file: &str) -> Vec<T> {
    read(file).lines().map(|line| serde_json::from_str(line).expect("a valid line")).collect()
}

/// The journal of the run with this name.
pub(crate) fn entries(file: &str, name: &str) -> Vec<Entry> {
    let mut runs = lines::<Run>(&format!("excerpts/{file}")).into_iter();
    runs.find(|run| run.name == name).unwrap_or_else(|| panic!("no run is called {name}")).entries
}

/// The catalog as it was when the runs were recorded.
pub(crate) fn catalog(file: &str) -> Catalog {
    serde_json::from_str(&read(&format!("excerpts/{file}"))).expect("a catalog")
}

/// A catalog with the invariants and nothing else.
pub(crate) fn bare_catalog() -> Catalog {
    Catalog {
        version: String::new(),
        labs: Vec::new(),
        scenarios: Vec::new(),
        strategies: Vec::new(),
        invariants: checks::cards(),
        engines: Vec::new(),
        challenges: Vec::new(),
        lessons: Vec::new(),
    }
}

/// The explanation of a journal.
pub(crate) fn explained(entries: Vec<Entry>, catalog: &Catalog) -> Explained {
    Explained { explanation: explain(&entries, catalog).expect("a journal with a header"), entries }
}

/// The explanations of all runs in a file, for one snapshot.
pub(crate) fn all_explanations(file: &str, catalog: &Catalog, text: fn(&Explained) -> String) -> String {
    let runs = lines::<Run>(&format!("excerpts/{file}")).into_iter();
    let explanations = runs.map(|run| format!("# {}\n{}", run.name, text(&explained(run.entries, catalog))));
    explanations.collect::<Vec<_>>().join("\n")
}

/// For each sentence of a kind, the entries that it cites.
pub(crate) fn citations(explanation: &Explained, kind: SentenceKind) -> Vec<String> {
    explanation.of_kind(kind).map(|sentence| explanation.cited(sentence)).collect()
}

/// The entries that the verdict cites for a broken invariant.
pub(crate) fn evidence(entries: &[Entry], invariant: &str) -> Vec<u64> {
    let verdict = checks::judge(entries);
    let pieces = &verdict.on(invariant).expect("it is judged").evidence;
    assert!((3..=EVIDENCE_MAX).contains(&pieces.len()), "{pieces:?}");
    pieces.iter().map(|piece| piece.seq).collect()
}
