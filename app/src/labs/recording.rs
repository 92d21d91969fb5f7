//! Defines the runs that the server records for lessons and labs, and embeds them in their documents.

use std::collections::BTreeMap;
use std::sync::Arc;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::catalog::Catalog;
use model::teaching::lesson_file::Question;
use serde::{Deserialize, Serialize};

use crate::client::transport::{self, Failure, Method};
use crate::labs::story::{Findings, Reasons};
use crate::pictures::run_timeline::labels::{Run, asked};
use crate::pictures::run_timeline::{Focus, RunPicture, decisive, verdict_of};
use crate::pictures::share::Story;

pub(crate) const RETRY: &str = "Try again";

/// The most pictures in which the rest of a run is played without scripts.
const FRAMES_MAX: usize = 6;

/// A real run, ready to be drawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recording {
    /// For a question, the index of the right answer.
    pub right: Option<usize>,
    /// `None` if the server lacks the run's database.
    pub(crate) picture: Option<RunPicture>,
    /// The words of the run's story. `None` if the run is not drawn to its end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    findings: Option<Findings>,
}

impl Recording {
    /// Draws the run of a lesson's question. Returns `None` if the run has no verdict.
    pub fn of_asked(question: &Question, entries: &[Entry], catalog: &Catalog) -> Option<Self> {
        let verdict = verdict_of(entries)?;
        let right = question.answers.iter().position(|answer| answer.fact.is_shown(entries, verdict));
        let mut picture = RunPicture::of(entries, &Focus::of(&question.picture), Some(catalog));
        if question.picture.before.is_none()
            && question.picture.after.is_none()
            && let Some(run) = Run::of(entries)
        {
            let deciding = deciding_seq(entries, catalog).unwrap_or_default();
            picture.ask_after(entries.partition_point(|entry| entry.seq < deciding), asked(&run, None));
        }
        Some(Self { right, picture: Some(picture), findings: Some(findings(entries, catalog)) })
    }

    /// Draws the run that a lab opens on.
    pub fn of_example(entries: &[Entry], catalog: &Catalog) -> Self {
        let picture = RunPicture::of(entries, &Focus::WHOLE, Some(catalog));
        Self { right: None, picture: Some(picture), findings: Some(findings(entries, catalog)) }
    }

    /// Draws the first `shown` entries of a run, as a question about what follows them.
    pub fn of_beginning(entries: &[Entry], shown: usize) -> Option<Self> {
        let (past, future) = entries.split_at_checked(shown)?;
        let actor = future.iter().chain(past.iter().rev()).find_map(|entry| entry.actor.as_deref())?;
        let mut picture = RunPicture::of_beginning(past, entries, &Focus::WHOLE, None);
        picture.announce(actor, asked(&Run::of(entries)?, None));
        Some(Self { right: None, picture: Some(picture), findings: None })
    }

    /// The story of the whole run, which gives away the answer to its question.
    pub(crate) fn story(&self) -> Option<Story> {
        Some(self.findings.as_ref()?.story(self.picture.as_ref()?, None))
    }

    /// Renders the run up to the step that its question asks about.
    pub fn view_of_question(&self) -> Option<AnyView> {
        self.picture.as_ref().map(RunPicture::view_of_question)
    }

    /// Renders the pictures that lead from the question to the end. The last one has the whole run.
    pub fn frames_of_answer(&self) -> Vec<AnyView> {
        let Some(picture) = &self.picture else { return Vec::new() };
        let (first, last) = (picture.steps_before_question(), picture.steps.len());
        let stride = (last - first).div_ceil(FRAMES_MAX - 1).max(1);
        (first..last).step_by(stride).chain([last]).map(|shown| picture.view(shown)).collect()
    }

    /// Stands for a question whose database the server lacks. `right` is the answer that its file marks.
    pub fn without_run(right: usize) -> Self {
        Self { right: Some(right), picture: None, findings: None }
    }

    /// Returns the recording that the document has under this key.
    pub(crate) fn embedded(key: &str) -> Option<Arc<Self>> {
        if !cfg!(feature = "hydrate") {
            return use_context::<Recordings>()?.0.get(key).cloned();
        }
        let json = document().get_element_by_id(&element_id(key))?.text_content()?;
        serde_json::from_str(&json).ok().map(Arc::new)
    }

    /// Asks the server for the recording of a question.
    pub(crate) async fn fetch(key: &str) -> Result<Self, Failure> {
        transport::call(Method::Get, &format!("/question-runs/{key}"), None).await?.parse()
    }
}

fn findings(entries: &[Entry], catalog: &Catalog) -> Findings {
    let reasons = model::explanation::explain(entries, catalog).as_ref().map(Reasons::of).unwrap_or_default();
    Findings::of(entries, verdict_of(entries), reasons, catalog)
}

/// The first entry that shows the outcome: a violation, or a protection that takes effect. If there is neither, the last write.
pub fn deciding_seq(entries: &[Entry], catalog: &Catalog) -> Option<u64> {
    let Event::Verdict(verdict) = &entries.last()?.event else { return None };
    let mut seqs: Vec<u64> = Vec::new();
    for judgement in verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken) {
        seqs.extend(decisive(judgement, entries));
    }
    if let Some(explanation) = model::explanation::explain(entries, catalog) {
        for saved in explanation.saves() {
            seqs.push(saved.seq);
        }
    }
    seqs.extend(entries.iter().find(|entry| is_protection(&entry.event)).map(|entry| entry.seq));
    let is_write = |entry: &&Entry| matches!(entry.event, Event::Wrote { .. } | Event::Stored { .. });
    seqs.into_iter().min().or_else(|| entries.iter().rfind(is_write).map(|entry| entry.seq))
}

/// Whether an engine rejected or blocked a step.
fn is_protection(event: &Event) -> bool {
    matches!(
        event,
        Event::Conflict { .. }
            | Event::Insufficient { .. }
            | Event::EngineRefused { .. }
            | Event::Blocked { .. }
            | Event::Queued { .. }
            | Event::Fenced { .. }
            | Event::KnownAlready { .. }
    )
}

/// The key of a question's recording. The key of a classic failure is its scenario's name.
pub fn question_key(lesson: &str, number: usize) -> String {
    format!("{lesson}/{number}")
}

fn element_id(key: &str) -> String {
    format!("recording-{key}")
}

/// A page's recordings by key, which the server provides as a context.
#[derive(Debug, Clone, Default)]
pub struct Recordings(BTreeMap<String, Arc<Recording>>);

impl Recordings {
    /// Wraps the recordings.
    pub fn new(by_key: BTreeMap<String, Arc<Recording>>) -> Self {
        Self(by_key)
    }
}

/// Renders a script element for each of the page's recordings.
#[cfg(feature = "ssr")]
pub(crate) fn scripts() -> Vec<AnyView> {
    let script = |(key, recording): (String, Arc<Recording>)| {
        let json = serde_json::to_string(&*recording).unwrap_or_default().replace('<', "\\u003c");
        view! { <script type="application/json" id=element_id(&key) nonce=leptos::nonce::use_nonce() inner_html=json></script> }
            .into_any()
    };
    use_context::<Recordings>().unwrap_or_default().0.into_iter().map(script).collect()
}

pub(crate) fn failed(reason: &str) -> String {
    format!("This run could not be recorded. {reason}")
}
