//! Shows the statements that decide a scene, in step with its picture, and says why they work and what they cost.

use leptos::prelude::*;
use model::shop::{CodeLine, Listing, PlayState};

use super::playback::Playback;
use super::tabs::{self, Tab};
use super::what_if::{self, WhatIf};
use crate::dashboard::dialogs::steps;
use crate::dashboard::scene_link::at_scale;
use crate::dashboard::testids;
use crate::dashboard::text::scenes;
use crate::learn::subject::{Page, Subject};
use crate::platform::reactive::{Each, attribute, flag, piece, piece_when, press, text};
use crate::playground::example_link::EXAMPLE;
use crate::ui::highlight;
use crate::ui::widgets::Button;

const CODE_BEFORE: &str = "Play the scene. The SQL that really ran appears here, with the lines that fix it.";
const WHOLE_STATEMENT: &str = "Show the whole statement";
const MISSED: &str =
    "This play did not end as the scene intends, perhaps because the machine is busy. Play it again.";

/// Stands for the parts of a statement that a listing leaves out.
const HIDDEN: &str = "\u{2026}";
/// A step of the program that begins with one of these words is a branch or a loop.
const BRANCH_WORDS: [&str; 5] = ["if", "else", "while", "for", "always"];

/// Renders the panel.
pub fn panel(playback: Playback, what_if: WhatIf) -> AnyView {
    let idea_links = move || {
        view! { <p class="scene-further">{piece(move || twin_link(playback, scenes::EDIT_SCENE))}{what_if::list::links(what_if)}</p> }
    };
    let shows_other_sql = Memo::new(move |_| matches!(what_if.tab(), Tab::Find | Tab::Repair));
    let scene_links = move || {
        piece(move || links(playback, if shows_other_sql.get() { scenes::EDIT_SCENE } else { scenes::EDIT }))
    };
    view! {
        <section class="scene-code" aria-label=scenes::CODE data-testid=testids::SCENE_CODE>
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
                PlayState::Ready => CODE_BEFORE,
                PlayState::Playing => "The statements are running\u{2026}",
                PlayState::Ended | PlayState::Failed => "This play has no statements to show.",
            };
            view! { <h2 class="visually-hidden">{scenes::CODE}</h2><p class="scene-waiting">{note}</p> }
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
                <code class="scene-short" title=WHOLE_STATEMENT on:click=press(move || is_whole.update(|is_whole| *is_whole = !*is_whole))>
                    {highlight::view(before)}
                    <button type="button" aria-label=WHOLE_STATEMENT aria-expanded=text(move || is_whole.get().to_string())>{HIDDEN}</button>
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
            {is_added.then(|| view! { <span class="visually-hidden">"Added: "</span> })}
            {is_skipped.then(|| view! { <span class="visually-hidden">"Not run: "</span> })}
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
        return Some(view! { <p class="fault">{MISSED}</p> }.into_any());
    }
    let cost = side.cost.map(|cost| view! { <p class="scene-cost">{cost_text(cost)}</p> });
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
    let recipe =
        |address: String| view! { <a href=address data-testid="scene-recipe">"Recipe in 4 languages"</a> };
    let order = Memo::new(move |_| playback.play.with(|play| Some(play.code.as_ref()?.order_id)));
    let all_steps = move |order| {
        Button::changing(testids::STEPS, text(move || scenes::all_steps(order)))
            .class("link-button live-only")
            .on_press(move || steps::open(playback.shop.dialogs, order))
    };
    view! {
        <p class="scene-further">
            {piece(move || twin_link(playback, edit))}
            <a href=attribute(move || address(Page::Lesson)) data-testid="result-lesson">{scenes::LESSON}</a>
            {piece(move || address(Page::Recipe).map(recipe))}
            {piece(move || at_scale(scene(), playback.shop.status.setup.get().engine_pairs()))}
            {piece(move || order.get().map(all_steps))}
        </p>
    }
    .into_any()
}

fn cost_text(cost: &str) -> String {
    format!("Cost: {cost}")
}
