//! Shows a challenge's starting conditions and goal on the workbench.

use lab::teaching::challenge::{Challenge, Means};
use leptos::prelude::*;

use crate::state::CatalogHandle;
use crate::state::draft::{CHALLENGE_KEY, encode};
use crate::testids;
use crate::words::challenge as words;

/// The path of the list of challenges.
pub const PAGE: &str = "/challenges";

/// Returns the URL of the workbench on which a challenge starts.
pub fn address(challenge: &Challenge, shelf: CatalogHandle) -> String {
    let mut pairs = shelf.with_value(|catalog| lab::spec::query::pairs(&challenge.spec, catalog));
    pairs.push((CHALLENGE_KEY.to_owned(), challenge.name.clone()));
    format!("/labs/{}{}", challenge.spec.lab, encode(&pairs))
}

/// Returns the path of a challenge's own page.
pub(crate) fn play_address(name: &str) -> String {
    format!("{PAGE}/{name}")
}

/// Returns an invariant's title.
pub fn invariant_title(invariant: &str, shelf: CatalogHandle) -> String {
    let title = |card: &lab::spec::catalog::InvariantCard| card.title.clone();
    shelf.with_value(|catalog| catalog.invariant(invariant).map_or_else(|| invariant.to_owned(), title))
}

/// Returns the goal of the challenge that the URL names, if it names one.
pub fn aim(shelf: CatalogHandle) -> Option<String> {
    let name = crate::state::address::initial_value(CHALLENGE_KEY)?;
    shelf.with_value(|catalog| {
        catalog
            .challenge(&name)
            .map(|challenge| words::aim(challenge, &invariant_title(&challenge.invariant, shelf)))
    })
}

/// The challenge's setup and hint for manual mode, in which its own panel is out of view.
pub fn reminder(shelf: CatalogHandle) -> Option<AnyView> {
    let name = crate::state::address::initial_value(CHALLENGE_KEY)?;
    let challenge = shelf.with_value(|catalog| catalog.challenge(&name).cloned())?;
    let folded = |title: &'static str, words: String| view! { <details><summary>{title}</summary><p>{words}</p></details> };
    let (setting, hint) = (folded(words::SITUATION, challenge.setting), folded(words::HINT, challenge.hint));
    Some(view! { <div class="reminder">{setting}{hint}</div> }.into_any())
}

/// Shows the challenge that the URL names, or an error if it is unknown.
#[component]
pub fn Given(
    /// The challenge's name from the URL.
    name: String,
    /// The catalog.
    shelf: CatalogHandle,
) -> impl IntoView {
    let all = shelf.with_value(|catalog| catalog.challenges.len());
    let index = shelf.with_value(|catalog| catalog.challenges.iter().position(|each| each.name == name));
    let challenge = shelf.with_value(|catalog| catalog.challenge(&name).cloned());
    let Some((index, challenge)) = index.zip(challenge) else {
        let link = view! { <a href=PAGE>{words::ALL}</a> };
        return view! { <p class="fault panel" data-testid=testids::CHALLENGE>{words::unknown(&name)} " " {link}</p> }
            .into_any();
    };
    let aim = words::aim(&challenge, &invariant_title(&challenge.invariant, shelf));
    // These challenges are solved without the form.
    let needs_no_form = matches!(challenge.means, Means::Order | Means::Crash | Means::Pause);
    view! {
        <section
            class="challenge panel"
            class:needs-no-form=needs_no_form
            data-means=challenge.means.name()
            aria-labelledby="challenge-title"
            data-testid=testids::CHALLENGE
        >
            <h2 id="challenge-title">{words::heading(index + 1, all, &challenge.title)}</h2>
            <p>{challenge.setting.clone()}</p>
            <p class="challenge-aim">
                <strong>{aim}</strong>
                " "
                <span class="challenge-means">{words::means(&challenge)}</span>
            </p>
            <div class="challenge-help">
                <details>
                    <summary>{words::HINT}</summary>
                    <p>{challenge.hint.clone()}</p>
                </details>
                // The form follows. While this is closed, style/parts/challenge.css hides the fixed settings.
                <details class="all-settings">
                    <summary>{words::SETTINGS}</summary>
                </details>
                <a href=play_address(&challenge.name) data-testid="to-game">{crate::words::challenge_page::PLAY_STEP_BY_STEP}</a>
                <a href=PAGE>{words::ALL}</a>
            </div>
        </section>
    }
    .into_any()
}
