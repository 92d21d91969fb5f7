//! Explains how to test a service with `interleave test`. Only the server renders this page.

pub(super) mod report;

use leptos::prelude::*;

use super::frame::set_title;
use super::playground;
use super::recipes::with_code;
use crate::platform::reactive::Each;
use crate::words::services as words;

/// The test file of the report.
const FILE: &str = include_str!("../../../examples/events/double-charge.toml");

/// Renders the page.
pub fn show() -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let facts = words::FACTS
        .map(|(title, text)| view! { <li class="panel"><h2>{title}</h2><p>{with_code(text)}</p></li> });
    let commands = words::COMMANDS.map(|(command, purpose)| {
        view! { <li>{with_code(purpose)}<pre class="command"><code>{command}</code></pre></li> }
    });
    view! {
        <article class="services" data-testid="services">
            <header>
                <h1>{words::TITLE}</h1>
                <p>{words::ABOUT}</p>
            </header>
            <section class="showcase panel">
                <h2>{words::REPORT}</h2>
                <p>{with_code(words::REPORT_ABOUT)}</p>
                {report::show()}
            </section>
            <ul class="service-facts">{facts.each()}</ul>
            <div class="service-columns">
                <div class="recipe-notes">
                    <h2>{words::START}</h2>
                    <ol data-testid="service-commands">{commands.each()}</ol>
                    <h2>{words::LIVE}</h2>
                    {list(&words::LIVE_ITEMS)}
                    <h2>{words::BLIND}</h2>
                    {list(&words::BLIND_ITEMS)}
                    <h2>{words::MORE}</h2>
                    {list(&words::MORE_ITEMS)}
                    <ul class="recipe-links"><li><a href=playground::PAGE>{words::PLAYGROUND}</a></li></ul>
                </div>
                <div class="recipe-notes">
                    <h2>{words::FILE}</h2>
                    <div class="recipe-file">
                        <div class="recipe-file-head"><h3><code>{words::FILE_NAME}</code></h3></div>
                        <pre><code>{FILE}</code></pre>
                    </div>
                </div>
            </div>
        </article>
    }
    .into_any()
}

fn list(texts: &[&str]) -> AnyView {
    view! { <ul>{texts.iter().map(|text| view! { <li>{with_code(text)}</li> }).each()}</ul> }.into_any()
}
