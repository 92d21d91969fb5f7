//! Tells the story of a challenge's finished run: its headline above the timeline, and Share.

use leptos::prelude::*;
use leptos::task::spawn_local;

use super::state::Game;
use crate::client::runs;
use crate::labs::state::explanation;
use crate::labs::story::{self, Findings};
use crate::pictures::run_timeline::verdict_of;
use crate::pictures::share::{self, Story};
use crate::platform::reactive::{Piece, effect, piece, piece_when};

/// Loads the cause and the fix of each run that ends. If that fails, the story has neither.
pub fn load_explanations(game: Game) {
    let replay = game.replay();
    let finished =
        Memo::new(move |_| game.board.with(|board| board.ending.as_ref().map(|_| board.run.clone())));
    effect(move || {
        let Some(id) = finished.get() else { return };
        spawn_local(async move {
            let Ok(explanation) = runs::explanation(&id).await else { return };
            if replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.id == id)) {
                replay.explanation.set(Some(explanation));
            }
        });
    });
}

/// The verdict of a finished run, with Share.
pub fn headline(game: Game) -> Piece {
    piece(move || {
        let verdict = game.board.with(|board| verdict_of(&board.entries).cloned())?;
        let tone = if verdict.is_broken() { "bad" } else { "plain" };
        let headline = story::headline(&verdict, &game.catalog.read_value());
        Some(view! {
            <div class="timeline-headline" data-tone=tone>
                <p><b data-testid="game-headline">{headline}</b></p>
                {share::control(move || of(game))}
            </div>
        })
    })
}

/// Share, once the run has ended.
pub fn control(game: Game) -> Piece {
    piece_when(
        move || game.board.with(|board| board.ending.is_some()),
        move || share::control(move || of(game)),
    )
}

fn of(game: Game) -> Story {
    let board = game.board.get_untracked();
    let reasons = untrack(|| explanation::reasons(game.replay())).unwrap_or_default();
    let findings =
        Findings::of(&board.entries, verdict_of(&board.entries), reasons, &game.catalog.read_value());
    let mut story = findings.story(&game.picture.get_untracked(), None);
    // The fix may be the answer that the player is still looking for.
    if !board.ending.is_some_and(|ending| ending.is_solved) {
        story.fix.clear();
    }
    story
}
