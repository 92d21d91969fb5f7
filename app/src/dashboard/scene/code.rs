//! Shows the statements that decide a scene, in step with its picture, and says why they work and what they cost.

use leptos::prelude::*;
use model::shop::{CodeLine, Listing, PlayState};

use super::playback::Playback;
use super::tabs::{self, Tab};
use super::what_if::{self, WhatIf};
use crate::pages::dashboard::dialogs::steps;
use crate::pages::dashboard::scene_link::at_scale;
use crate::pages::dashboard::testids;
use crate::pages::subject::{Page, Subject};
use crate::parts::example_link::EXAMPLE;
use crate::parts::highlight;
use crate::parts::widgets::Button;
use crate::platform::reactive::{Each, attribute, flag, piece, piece_when, press, text};
use crate::words::dashboard::scenes as words;

/// Stands for the parts of a statement that a listing leaves out.
const HIDDEN: &str = "\u{2026}";
/// A step of the program that begins with one of these words is a branch or a loop.
const BRANCH_WORDS: [&str; 5] = ["if", "else", "while", "for", "always"];

/// Renders the panel.
pub fn panel(playback: Playback, what_if: WhatIf) -> AnyView {
    let idea_links = move || {
        view! { <p class="scene-further">{piece(move || twin_link(playback, words::EDIT_SCENE))}{what_if::list::links(what_if)}</p> }
    };
    let shows_other_sql = Memo::new(move |_| matches!(what_if.tab(), Tab::Find | Tab::Repair));
    let scene_links = move || {
        piece(move || links(playback, if shows_other_sql.get() { words::EDIT_SCENE } else { words::EDIT }))
    };
    view! {
        <section class="scene-code" aria-label=words::CODE data-testid=testids::SCENE_CODE>
            {tabs::show(playback, what_if, statements)}
            {piece_when(move || what_if.is_open(), idea_links)}
            {piece_when(move || !what_if.is_open(), scene_links)}
        </section>
    }
    .into_any()
}

fn statements(playback: Playback) -> AnyView {
    let code = Memo::new(move |_| playback.play.with(|play| play.code.clone().ok_or(play.state)));
    let body = piece(move || match code.get() {
        Ok(code) => untrack(|| listing(playback, code)),
        Err(state) => {
            let note = match state {
                PlayState::Ready => words::CODE_BEFORE,
                PlayState::Playing => words::CODE_PENDING,
                PlayState::Ended | PlayState::Failed => words::NO_CODE,
            };
            view! { <h2 class="visually-hidden">{words::CODE}</h2><p class="scene-waiting">{note}</p> }
                .into_any()
        }
    });
    view! { {body}<div class="scene-lesson" aria-live="polite">{piece(move || explanation(playback))}</div> }
        .into_any()
}

fn listing(playback: Playback, code: Listing) -> AnyView {
    let (player, steps) = (playback.player, code.lines.iter().map(|line| line.seq).collect::<Vec<_>>());
    // The step of the last line that the picture has reached. At the end all lines have run, and none is current.
    let reached = Memo::new(move |_| {
        let shown = player.with_shown(|shown| shown.seq);
        if player.has_ended() {
            Some(u64::MAX)
        } else {
            steps.iter().copied().filter(|seq| *seq <= shown).max()
        }
    });
    listing_at(code, reached)
}

/// Renders a listing. The lines of the step that the picture has `reached` are current.
pub fn listing_at(Listing { title, lines, caveat, .. }: Listing, reached: Memo<Option<u64>>) -> AnyView {
    view! {
        <h2>{title}</h2>
        <ol class="scene-lines">{lines.into_iter().map(|it| line(it, reached)).each()}</ol>
        {caveat.map(|caveat| view! { <p class="scene-caveat" data-testid="scene-caveat">{caveat}</p> })}
    }
    .into_any()
}

fn line(line: CodeLine, reached: Memo<Option<u64>>) -> AnyView {
    let CodeLine {
        seq, text: short, remark, statement, is_added, decides, result, is_wrong, is_skipped, ..
    } = line;
    let branch = branch(&short);
    let is_branch = branch.is_some();
    let is_comment = short.starts_with("--") && !is_branch;
    let remark = remark.map(|remark| view! { <span class="scene-remark">{format!(" -- {remark}")}</span> });
    let content = match statement.zip(short.split_once(HIDDEN)) {
        Some((whole, (before, after))) => {
            let is_whole = RwSignal::new(false);
            // A press anywhere on the line counts. The button is there for the keyboard.
            view! {
                <code class="scene-short" title=words::WHOLE_STATEMENT on:click=press(move || is_whole.update(|is_whole| *is_whole = !*is_whole))>
                    {highlight::view(before)}
                    <button type="button" aria-label=words::WHOLE_STATEMENT aria-expanded=text(move || is_whole.get().to_string())>{HIDDEN}</button>
                    {highlight::view(after)}
                    {remark}
                </code>
                <code class="scene-whole" hidden=flag(move || !is_whole.get())>{highlight::view(&whole)}</code>
            }
            .into_any()
        }
        None if is_comment => view! { <code>{short}{remark}</code> }.into_any(),
        None => view! { <code>{branch.unwrap_or_else(|| highlight::view(&short))}{remark}</code> }.into_any(),
    };
    view! {
        <li
            class:is-added=is_added
            class:is-branch=is_branch
            class:is-comment=is_comment
            class:is-skipped=is_skipped
            class:decides=decides
            class:is-ahead=flag(move || reached.get() < Some(seq))
            aria-current=attribute(move || (reached.get() == Some(seq)).then_some("step"))
        >
            {is_added.then(|| view! { <span class="visually-hidden">{words::ADDED}</span> })}
            {is_skipped.then(|| view! { <span class="visually-hidden">{words::SKIPPED}</span> })}
            {content}
            {result.map(|result| view! { <samp class:is-wrong=is_wrong>{result}</samp> })}
        </li>
    }
    .into_any()
}

/// Draws a step of the program as code, if it is a branch. As a comment, a reader would skip it.
fn branch(line: &str) -> Option<AnyView> {
    let step = line.strip_prefix("-- ")?;
    let (indent, step) = step.split_at(step.len() - step.trim_start().len());
    let (keyword, rest) = step.split_at(step.find([' ', ':', ','])?);
    BRANCH_WORDS.contains(&keyword).then(|| {
        view! { {indent.to_owned()}<b class="sql-keyword">{keyword.to_owned()}</b>{rest.to_owned()} }
            .into_any()
    })
}

/// Explains the ending, but only if the audit found the ending that the side's sentences describe.
fn explanation(playback: Playback) -> Option<AnyView> {
    let (verdict, side) = (playback.verdict()?, playback.stop.get().side());
    if verdict.is_broken != side.breaks() {
        return Some(view! { <p class="fault">{words::MISSED}</p> }.into_any());
    }
    let cost = side.cost.map(|cost| view! { <p class="scene-cost">{words::cost(cost)}</p> });
    Some(view! { <p class="scene-reason">{side.reason}</p>{cost} }.into_any())
}

/// Links to the side's twin in the playground, on PostgreSQL if the shop runs there.
fn twin_link(playback: Playback, label: &'static str) -> Option<AnyView> {
    let stop = playback.stop.get();
    let database = if playback.shop.status.is_on_sqlite() { "" } else { "&database=postgres" };
    let address = format!("{EXAMPLE}{}{database}", stop.scene.twin(stop.index)?);
    let address = Subject::of(Page::Scene, stop.scene.name)?.add_to(Page::Script, address);
    Some(
        view! { <a class="scene-edit live-only" href=address data-testid="scene-edit">{label}</a> }
            .into_any(),
    )
}

/// Renders the links below the code. `edit` labels the one to the scene's script.
pub fn links(playback: Playback, edit: &'static str) -> AnyView {
    let scene = move || playback.stop.get().scene;
    let address = move |page| Subject::of(Page::Scene, scene().name)?.address(page);
    let recipe = |address: String| view! { <a href=address data-testid="scene-recipe">{words::RECIPE}</a> };
    let order = Memo::new(move |_| playback.play.with(|play| Some(play.code.as_ref()?.order_id)));
    let all_steps = move |order| {
        Button::changing(testids::STEPS, text(move || words::all_steps(order)))
            .class("link-button live-only")
            .on_press(move || steps::open(playback.shop.dialogs, order))
    };
    view! {
        <p class="scene-further">
            {piece(move || twin_link(playback, edit))}
            <a href=attribute(move || address(Page::Lesson)) data-testid="result-lesson">{words::LESSON}</a>
            {piece(move || address(Page::Recipe).map(recipe))}
            {piece(move || at_scale(scene(), playback.shop.status.setup.get().engine_pairs()))}
            {piece(move || order.get().map(all_steps))}
        </p>
    }
    .into_any()
}
