//! Offers Share on a scene's page, for whatever the page shows: the play, a race, a delivery by hand, or an idea.

use leptos::prelude::*;
use model::shop::{ActionResult, AnomalyKind, PlayState, Race, ScenePlay, Stock};

use super::manual::Manual;
use super::playback::Playback;
use super::route::Stop;
use super::what_if::{self, WhatIf};
use super::{delivery, race, tabs};
use crate::dashboard::setup::SHOP_KEY;
use crate::dashboard::stage::{Scene, last_sentence, timeline, triggers};
use crate::dashboard::state::LiveStatus;
use crate::dashboard::story;
use crate::dashboard::text::verdicts::OrdersState;
use crate::dashboard::text::{self, protections};
use crate::pictures::share::{self, Story, Verdict, WrongRows};
use crate::platform::browser;

/// Renders Share.
pub fn share(playback: Playback, manual: Manual, what_if: WhatIf) -> AnyView {
    share::control_with_link(move || {
        let story = if manual.control.is_shown() {
            manual.control.read(|race| of_race(playback.shop.status, race))
        } else if manual.delivery.is_shown() {
            delivery::story(manual.delivery)
        } else if let Some(frame) = what_if.frame.get() {
            what_if::stage::story(what_if, &frame)
        } else {
            playback.play.with(|play| of_play(playback, play))
        };
        Story { link: Some(link()), ..story }
    })
}

/// The page's address without its shop's id. The shop will have stopped by the time that a reader opens the link.
fn link() -> String {
    let address = browser::address();
    let Some((path, query)) = address.split_once('?') else { return address };
    let pairs = query.split('&').filter(|pair| pair.split('=').next() != Some(SHOP_KEY));
    format!("{path}?{}", Vec::from_iter(pairs).join("&"))
}

fn of_play(playback: Playback, play: &ScenePlay) -> Story {
    let stop = playback.stop.get();
    let side = stop.side();
    let title = stop.scene.title;
    let Some(result) = play.results.last().filter(|_| play.state == PlayState::Ended) else {
        return Story {
            values: Some(stop.scene.about.to_owned()),
            notes: vec!["The scene has not been played to its end, so it has no verdict.".to_owned()],
            ..story::begin(playback.shop.status, Verdict::Open, None, title)
        };
    };
    let (state, sentence) = triggers::headline(result);
    let found = AnomalyKind::ALL.iter().copied().find(|kind| result.anomalies.of(*kind) > 0);
    let at_stake = tabs::kinds_of(stop.scene).first().copied();
    let (verdict, invariant) = match state {
        OrdersState::Broken => (Verdict::Broken, found),
        OrdersState::Intact if at_stake.is_some() => (Verdict::Holds, at_stake),
        // Some scenes show a cost, and no invariant is at stake.
        OrdersState::Intact | OrdersState::Waiting => (Verdict::Open, None),
    };
    let scene = Scene::of_side(stop.scene, stop.index, &play.results, &play.traces);
    let mut story = Story {
        values: Some(format!("{sentence}.")),
        timeline: timeline::of_scene(&scene, result.anomalies),
        notes: vec![premise(stop)],
        cause: vec![last_sentence(&scene)],
        wrong_rows: wrong_rows(result),
        ..story::begin(playback.shop.status, verdict, invariant, title)
    };
    // The side's reason is true only of a play that ends as it is meant to.
    if (verdict == Verdict::Broken) == side.breaks() {
        story.cause.extend(reason_and_cost(stop));
    }
    if verdict == Verdict::Broken {
        story.fix = fix(stop);
    }
    story
}

/// Names the scene and its side.
fn premise(stop: Stop) -> String {
    format!("Scene: {} ({}). {}", stop.scene.title, stop.side().label, stop.scene.about)
}

fn reason_and_cost(stop: Stop) -> Vec<String> {
    let side = stop.side();
    std::iter::once(side.reason.to_owned()).chain(side.cost.map(|cost| format!("Cost: {cost}"))).collect()
}

/// Describes the first side on the scene's path that does no damage.
pub(super) fn fix(Stop { scene, .. }: Stop) -> Vec<String> {
    let mut sides = scene.path.iter().map(|&index| Stop { scene, index });
    let Some(fixed) = sides.find(|stop| !stop.side().breaks()) else { return Vec::new() };
    let mut paragraphs = reason_and_cost(fixed);
    paragraphs[0] = format!("{}. {}", fixed.side().label, paragraphs[0]);
    paragraphs
}

fn wrong_rows(result: &ActionResult) -> Vec<WrongRows> {
    let of_table = |(table, marks): (&String, &Vec<_>)| {
        let rows = result.rows_of(table);
        story::wrong_rows(table, &Vec::from_iter(rows.first()?.keys().cloned()), rows, marks)
    };
    result.wrong.iter().filter_map(of_table).collect()
}

fn of_race(status: LiveStatus, race: &Race) -> Story {
    let verdict = match race.lost_updates {
        _ if race::is_broken(race) => Verdict::Broken,
        Some(0) if race.interruption.is_none() => Verdict::Holds,
        _ => Verdict::Open,
    };
    let mut story = Story {
        values: text::race::verdict(race),
        timeline: timeline::of_race(race),
        notes: vec![format!("Two buyers were stepped by hand. {}.", protections::stock_name(race.stock))],
        cause: vec![text::race::caption(race)],
        ..story::begin(status, verdict, Some(AnomalyKind::LostUpdates), "A race of two buyers")
    };
    if verdict == Verdict::Broken {
        story.cause.push(text::integrity::anomaly_cause(AnomalyKind::LostUpdates).to_owned());
        story.fix.push(protections::stock_help(Stock::Optimistic).to_owned());
    }
    story
}
