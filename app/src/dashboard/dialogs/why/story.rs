//! Offers Share on Why?, with the anomaly's values, its steps, its cause, its fix and its rows.

use leptos::prelude::*;
use model::shop::Evidence;

use super::wrong_rows::{self, LoadedRows};
use super::{NO_ENTRIES, advice, evidence, too_short};
use crate::dashboard::state::LiveStatus;
use crate::dashboard::story;
use crate::dashboard::text::integrity;
use crate::pictures::share::{self, Story, Verdict};

/// Renders Share. It has no link, because the evidence is gone when the shop stops.
pub fn share(status: LiveStatus, evidence: Evidence, rows: LoadedRows) -> AnyView {
    share::control(move || Story { wrong_rows: wrong_rows::shared(rows), ..of(status, &evidence) })
}

fn of(status: LiveStatus, evidence: &Evidence) -> Story {
    let picture = evidence::of_anomaly(evidence.kind, &evidence.entries);
    let note = if evidence.entries.is_empty() { Some(NO_ENTRIES.to_owned()) } else { picture.note };
    let mut story = Story {
        values: Some(evidence.text.clone()),
        timeline: picture.timeline,
        notes: Vec::from_iter(note),
        cause: vec![integrity::anomaly_cause(evidence.kind).to_owned()],
        ..story::begin(status, Verdict::Broken, Some(evidence.kind), "")
    };
    if let Some(setting) = evidence.setting {
        let (advice, _) = advice(setting);
        story.cause.push(too_short(setting));
        story.fix.push(advice.to_owned());
    }
    let stock = status.protections().all_on(status.replicas()).stock;
    for &protection in &evidence.protections {
        story.cause.push(integrity::missing(protection));
        story.fix.push(integrity::fix_in_code(protection, stock).to_owned());
    }
    story
}
