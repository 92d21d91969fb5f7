//! Explains how to test a service with `interleave test`. Only the server renders this page.

use leptos::prelude::*;

use super::frame::set_title;
use super::playground;
use super::recipes::with_code;
use crate::platform::reactive::Each;
use crate::words::services as words;

/// Renders the page.
pub fn show() -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let items = |texts: &[&str]| texts.iter().map(|text| view! { <li>{with_code(text)}</li> }).each();
    let commands = words::COMMANDS.map(|(command, purpose)| {
        view! { <li>{with_code(purpose)}<pre class="service-command"><code>{command}</code></pre></li> }
    });
    view! {
        <article class="recipe" data-testid="services">
            <header>
                <h1>{words::TITLE}</h1>
                <p>{words::ABOUT}</p>
            </header>
            <div class="recipe-notes">
                <h2>{words::DOES}</h2>
                <ul>{items(&words::DOES_ITEMS)}</ul>
            </div>
            <div class="recipe-notes service-start">
                <h2>{words::START}</h2>
                <ol data-testid="service-commands">{commands.each()}</ol>
                <div class="recipe-file">
                    <div class="recipe-file-head"><h3><code>{words::FILE_NAME}</code></h3></div>
                    <pre tabindex="0" role="group" aria-label=words::FILE_NAME><code>{words::FILE}</code></pre>
                </div>
            </div>
            <div class="recipe-notes service-notes">
                <h2>{words::BLIND}</h2>
                <ul>{items(&words::BLIND_ITEMS)}</ul>
                <p>{with_code(words::BOUND)}</p>
                <h2>{words::MORE}</h2>
                <ul>{items(&words::MORE_ITEMS)}</ul>
                <ul class="recipe-links"><li><a href=playground::PAGE>{words::PLAYGROUND}</a></li></ul>
            </div>
        </article>
    }
    .into_any()
}
