//! Shows what stands above the picture: the current sentence, the verdict, and the controls of the scene.
//!
//! The style is `style/parts/shop-head.css`.

use leptos::prelude::*;

use super::sentences::Tone;
use super::{Player, TOOL};
use crate::frame::clicker::Sentence;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, flag, piece, press, text};
use crate::ui::widgets::Button;

const SENTENCES_TEXT: &str = "The scene so far";
pub(crate) const BACK: &str = "Back";
pub(crate) const NEXT: &str = "Next";

/// The id of the list of sentences.
const SENTENCES: &str = "stage-sentences";

/// What the audit says of a scene's orders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerdictCaption {
    pub sentence: String,
    pub is_broken: bool,
}

/// What a page adds to a stage whose scenes the user starts and steps through.
pub struct Extras {
    /// The verdict, once the scene has reached its end.
    pub verdict: Memo<Option<VerdictCaption>>,
    /// The one button that leads on from the scene.
    pub button: AnyView,
    /// Small buttons that follow Pause.
    pub tools: AnyView,
}

/// The verdict and the caption that the head shows (tracked).
pub fn sentence(player: Player, verdict: Option<VerdictCaption>) -> Sentence {
    let caption = player.with_shown(|shown| shown.caption.text.clone());
    let tone = tone(player, verdict.as_ref());
    Sentence::captioned(headline(verdict, &caption), caption, tone)
}

fn tone(player: Player, verdict: Option<&VerdictCaption>) -> &'static str {
    match player.with_shown(|shown| shown.caption.tone) {
        _ if verdict.is_some_and(|verdict| verdict.is_broken) => "bad",
        Tone::Plain => "plain",
        Tone::Good => "good",
        Tone::Bad => "bad",
    }
}

/// The verdict's sentence, unless the scene ends with that as its own caption.
fn headline(verdict: Option<VerdictCaption>, caption: &str) -> Option<String> {
    verdict
        .map(|verdict| verdict.sentence)
        .filter(|sentence| !caption.contains(sentence.trim_end_matches('.')))
}

/// Renders the head. Without `extras` it has only the sentence and Pause.
pub fn head(player: Player, extras: Option<Extras>) -> AnyView {
    let (shown, verdict) = (player.shown, extras.as_ref().map(|extras| extras.verdict));
    let verdict = move || verdict?.get();
    let tone = move || tone(player, verdict().as_ref());
    let guard = Memo::new(move |_| shown.with(|shown| shown.guard.clone()));
    let sentence = Memo::new(move |_| shown.with(|shown| shown.caption.text.clone()));
    let headline = move || headline(verdict(), &sentence.get());
    let has_steps = extras.is_some();
    let (button, tools) = extras.map(|extras| (extras.button, extras.tools)).unzip();
    view! {
        <div class="shop-head" class:has-steps=has_steps data-tone=text(tone)>
            <p class="shop-sentence" class:has-verdict=flag(move || headline().is_some()) aria-live="polite" aria-atomic="true">
                <span class="shop-guard" data-on=attribute(move || guard.get().map(|(_, is_on)| is_on.to_string()))>
                    {text(move || guard.get().map(|(name, _)| name).unwrap_or_default())}
                </span>
                " "
                <b data-testid="stage-verdict">{text(move || headline().unwrap_or_default())}</b>
                " "
                <span class="shop-caption" data-testid="stage-caption">{text(move || sentence.get())}</span>
            </p>
            {button}
            {has_steps.then(|| sentences(player))}
            <div class="shop-tools">
                <span class="quiet">
                    <span>"real steps, slowed down"</span>
                    <span>{text(move || shown.with(|shown| shown.count.clone().unwrap_or_default()))}</span>
                </span>
                {if has_steps { step_buttons(player) } else { pause_button(player) }}
                {tools}
            </div>
        </div>
    }
    .into_any()
}

fn pause_button(player: Player) -> AnyView {
    let label = text(move || if player.is_paused.get() { "Play" } else { "Pause" });
    Button::changing("stage-pause", label)
        .class(TOOL)
        .on_press(move || player.pause(!player.is_paused.get_untracked()))
}

/// Renders Back, Next and Pause.
fn step_buttons(player: Player) -> AnyView {
    let (has_earlier, has_later) =
        (flag(move || player.sentence.get() > 0), flag(move || !player.has_ended.get()));
    view! {
        {Button::new("stage-back", BACK).class(TOOL).enabled(has_earlier).on_press(move || player.back())}
        {Button::new("stage-next", NEXT).class(TOOL).enabled(has_later).on_press(move || player.next())}
        {pause_button(player)}
    }
    .into_any()
}

/// Lists the scene's sentences so far. A press on one shows its picture again.
fn sentences(player: Player) -> AnyView {
    effect(move || {
        player.sentence.track();
        request_animation_frame(reveal_current);
    });
    let items = piece(move || {
        let items = player.sentences.get().into_iter().enumerate().map(|(index, caption)| {
            let current = attribute(move || (player.sentence.get() == index).then_some("step"));
            view! {
                <li>
                    <button type="button" title=caption.text aria-current=current on:click=press(move || player.go_to(index))>
                        {caption.label}
                    </button>
                </li>
            }
        });
        items.each()
    });
    view! { <ol class="shop-told" id=SENTENCES data-testid=SENTENCES aria-label=SENTENCES_TEXT>{items}</ol> }
        .into_any()
}

/// Scrolls a long list sideways to its current sentence, and leaves the page where it is.
fn reveal_current() {
    let Some(list) = browser::element::<web_sys::Element>(SENTENCES) else { return };
    let Ok(Some(current)) = list.query_selector("[aria-current]") else { return };
    let (frame, item) = (list.get_bounding_client_rect(), current.get_bounding_client_rect());
    list.scroll_by_with_x_and_y(
        (item.right() - frame.right()).max(0.0) + (item.left() - frame.left()).min(0.0),
        0.0,
    );
}
