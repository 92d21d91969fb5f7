//! Exports a run as one printable HTML document that needs no server, script or network.

use crate::labs::panels::explanation::render::pieces;
use crate::labs::panels::verdict;
use crate::labs::story::{self, Reasons};
use crate::labs::summary;
use crate::pictures::sentence;
use crate::pictures::sql::filled;
use crate::platform::reactive::Each;
use crate::ui::{labels, units};
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use leptos::prelude::*;
use model::explanation::Explanation;
use model::journal::event::Entry;
use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::journal::wire::RunSummary;
use model::spec::catalog::Catalog;
use model::view::fold::FoldedRun;

/// The most entries that are listed.
pub const ENTRIES_MAX: usize = 5_000;
/// The notes on the times of the entries.
const TIME_VIRTUAL: &str = "Times are virtual: a scheduler chose the order of the steps.";
const TIME_REAL: &str = "Times are measured.";
/// The document's whole style sheet.
const STYLE: &str =
    concat!(include_str!("../../../../style/tokens.css"), include_str!("../../../../style/export.css"),);
/// The content security policy: the document fetches nothing and runs no script, wherever it is opened.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; font-src data:";
/// The fonts for which the picture's lines are broken. In a wider font, they would overflow their boxes.
const FONTS: [(&str, &[u8]); 2] = [
    (
        "Atkinson Hyperlegible Next",
        include_bytes!("../../../../public/fonts/atkinson-hyperlegible-next.woff2"),
    ),
    ("JetBrains Mono", include_bytes!("../../../../public/fonts/jetbrains-mono.woff2")),
];

/// Renders the document. `entries` is the journal, or its first [`ENTRIES_MAX`] entries.
pub fn document(
    run: &RunSummary,
    entries: &[Entry],
    explanation: Option<&Explanation>,
    catalog: &Catalog,
) -> String {
    // Views need a reactive owner even if nothing in them changes.
    Owner::new().with(|| format!("<!DOCTYPE html>\n{}", page(run, entries, explanation, catalog).to_html()))
}

fn page(
    run: &RunSummary,
    entries: &[Entry],
    explanation: Option<&Explanation>,
    catalog: &Catalog,
) -> impl IntoView + use<> {
    let facts = summary::spec(&run.spec, catalog);
    let title = facts.iter().take(2).map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(": ");
    let facts = facts.into_iter().map(|(label, value)| view! { <div><dt>{label}</dt><dd>{value}</dd></div> });
    let facts = facts.each();
    let verdict = run.verdict.as_ref().map(|verdict| judgement_list(verdict, catalog));
    let reasons = explanation.map(Reasons::of).unwrap_or_default();
    let story = story::of(entries, run.verdict.as_ref(), reasons, catalog, None);
    let left_out = usize::try_from(run.entries).unwrap_or(usize::MAX).saturating_sub(entries.len());
    let left_out = (left_out > 0).then(|| left_out_text(entries.len(), left_out));
    let folded = FoldedRun::of(entries);
    let items = entries.iter().map(|entry| entry_item(entry, &folded)).each();
    let time = if run.spec.is_scheduled() { TIME_VIRTUAL } else { TIME_REAL };
    view! {
        <html lang="en">
            <head>
                <meta charset="utf-8" />
                <meta http-equiv="Content-Security-Policy" content=POLICY />
                <meta name="viewport" content="width=device-width, initial-scale=1" />
                <meta name="color-scheme" content="light dark" />
                <title>{labels::titled(&title)}</title>
                <style inner_html=STYLE></style>
                <style inner_html=font_faces()></style>
            </head>
            <body>
                <h1>{title.clone()}</h1>
                <h2 class="headline">{story.headline.clone()}</h2>
                <figure tabindex="0" inner_html=story.svg()></figure>
                {explanation.map(|explanation| explanation_view(explanation, entries.len()))}
                {verdict}
                <h2>{labels::ASKED}</h2>
                <dl class="facts">{facts}</dl>
                <p class="quiet">
                    {run_text(&run.id, &units::moment(run.created_ms), summary::state(run.state))}
                </p>
                <h2>"What happened"</h2>
                <p class="quiet">{time}" "{left_out}</p>
                <ol class="entries">{items}</ol>
            </body>
        </html>
    }
}

fn font_faces() -> String {
    let face = |(family, font): (&str, &[u8])| {
        let source = format!("url(data:font/woff2;base64,{})", BASE64.encode(font));
        format!("@font-face {{ font-family: \"{family}\"; font-weight: 200 800; src: {source}; }}")
    };
    FONTS.map(face).join("\n")
}

fn judgement_list(verdict: &Verdict, catalog: &Catalog) -> AnyView {
    let items = verdict.judgements.iter().map(|judgement| judgement_item(judgement, catalog)).each();
    view! {
        <h2>"Invariants"</h2>
        <ul class="judgements">{items}</ul>
    }
    .into_any()
}

/// Renders a sentence whose entry numbers are links. The document lists the first `listed` entries.
fn with_links(text: &str, listed: usize) -> AnyView {
    let cited = |seq: u64| match usize::try_from(seq) {
        Ok(place) if place <= listed => {
            view! { <a href=format!("#entry-{seq}")>{cited_text(seq)}</a> }.into_any()
        }
        _ => cited_text(seq).into_any(),
    };
    pieces(text).map(|part| part.map_or_else(|text| text.to_owned().into_any(), cited)).each().into_any()
}

/// Renders the explanation without its suggestions, which need a server.
fn explanation_view(explanation: &Explanation, listed: usize) -> AnyView {
    let why =
        explanation.why.iter().map(|sentence| view! { <li>{with_links(&sentence.text, listed)}</li> }).each();
    let guarantee = explanation.guarantee.iter().map(|pledge| {
        view! { <li><b>{pledge.title.clone()}</b>" "{pledge.text.clone()}</li> }
    });
    let guarantee = guarantee.each();
    view! {
        <h2>{labels::EXPLANATION}</h2>
        <ol>{why}</ol>
        <h3>{labels::GUARANTEED}</h3>
        <ul>{guarantee}</ul>
    }
    .into_any()
}

fn judgement_item(judgement: &Judgement, catalog: &Catalog) -> AnyView {
    let card = catalog.invariant(&judgement.invariant);
    let title = card.map_or_else(|| judgement.invariant.clone(), |card| card.title.clone());
    let rule = card.map(|card| card.rule.clone());
    let class = match judgement.ruling {
        Ruling::Holds => "is-good",
        Ruling::Broken => "is-bad",
        Ruling::Undecided => "",
    };
    let evidence = judgement.evidence.iter().map(|evidence| {
        let link = format!("#entry-{}", evidence.seq);
        view! { <li><a href=link>{labels::cited(evidence.seq)}</a>" "{evidence.sentence.clone()}</li> }
    });
    let evidence = evidence.each();
    let times = (judgement.count > 1).then(|| verdict::times_text(judgement.count));
    view! {
        <li class=class>
            <h3>{title}": "{labels::ruling(judgement.ruling)}{times}</h3>
            <p class="quiet">{rule}</p>
            <p>{found(&judgement.expected, &judgement.found)}</p>
            <ol class="evidence">{evidence}</ol>
        </li>
    }
    .into_any()
}

fn entry_item(entry: &Entry, folded: &FoldedRun) -> AnyView {
    let sql: Vec<String> = entry.sql.iter().map(|sql| filled(sql) + ";").collect();
    let sql = (!sql.is_empty()).then(|| view! { <pre>{sql.join("\n")}</pre> });
    view! {
        <li id=format!("entry-{}", entry.seq)>
            <span class="seq">{entry.seq}</span>
            <time>{units::duration(entry.at_us)}</time>
            <div>
                {sentence::on(folded, entry)}
                {sql}
            </div>
        </li>
    }
    .into_any()
}

/// The run's id, start time and state.
fn run_text(id: &str, created: &str, state: &str) -> String {
    format!("Run {id}, started at {created}, {state}.")
}

/// An invariant's expected and actual values.
fn found(expected: &str, found: &str) -> String {
    format!("Expected: {expected}. Found: {found}.")
}

/// A reference to an entry.
fn cited_text(seq: u64) -> String {
    format!("(entry {seq})")
}

/// The note for a journal that is too long to include.
fn left_out_text(held: usize, left_out: usize) -> String {
    format!("This document has the first {held} entries; {left_out} more are only in the journal.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn document_is_complete_and_self_contained() {
        let path =
            concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/model/tests/golden/unprotected-sqlite.jsonl");
        let text = std::fs::read_to_string(path).expect("the golden journal");
        let mut entries: Vec<Entry> =
            text.lines().map(|line| serde_json::from_str(line).expect("an entry")).collect();
        let model::journal::event::Event::Header(header) = &entries[0].event else {
            panic!("a header first")
        };
        let spec = header.spec.clone();
        entries[2].actor = Some("<script>alert(1)</script>".into());
        let run: RunSummary = serde_json::from_value(serde_json::json!({
            "id": "7", "state": "finished", "spec": spec, "created_ms": 0, "entries": entries.len(), "verdict": null
        }))
        .expect("a run");
        let catalog: Catalog = serde_json::from_value(serde_json::json!({
            "version": "1", "labs": [], "scenarios": [], "strategies": [], "invariants": [], "engines": []
        }))
        .expect("a catalog");
        let html =
            document(&run, &entries, model::explanation::explain(&entries, &catalog).as_ref(), &catalog);
        assert!(html.starts_with("<!DOCTYPE html>\n<html"), "{}", &html[..60]);
        for entry in &entries {
            assert!(html.contains(&format!("id=\"entry-{}\"", entry.seq)), "{}", entry.seq);
        }
        assert_eq!(html.matches("It had not read that write.").count(), 1, "the write that loses another");
        assert_eq!(html.matches("<svg").count(), 1, "the run is drawn once");
        let html = html.replace("xmlns=\"http://www.w3.org/2000/svg\"", "").replace("url(data:", "");
        assert!(!html.contains("<script") && !html.contains("http://") && !html.contains("url("), "{html}");
    }
}
