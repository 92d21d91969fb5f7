//! Explains how to test a service with `interleave test`. Only the server renders this page.

pub(crate) mod report;

use leptos::prelude::*;

use super::recipes::with_code;
use crate::frame::set_title;
use crate::platform::reactive::Each;
use crate::playground;

pub(crate) const TITLE: &str = "Test your own service";
pub(crate) const ABOUT: &str = "Find the races, duplicates and lost events in your backend, without changing it. Interleave starts \
    your processes, sits between them and PostgreSQL or the broker, and chooses the order of their steps.";
const REPORT_ABOUT: &str = "`examples/events` is a small TypeScript system: an API, an outbox relay, Kafka and two \
    consumers. It works until a rebalance comes while billing handles a $49 order.";
/// Each with its heading.
const FACTS: [(&str, &str); 3] = [
    (
        "It searches the orders",
        "Concurrent requests, redeliveries, crashes and expired leases are tried in every order up to a bound. Your \
         invariants are checked after each run, and `--replay` repeats the run that breaks one.",
    ),
    (
        "Any language, any ORM",
        "It works at the wire protocols of PostgreSQL and Redis. Stand-ins for Kafka, RabbitMQ and SQS are built in, \
         so you install no broker. In CI, the exit code fails the job.",
    ),
    (
        "It finds real bugs",
        "It finds published races in unchanged releases of better-auth, Casbin's adapter for GORM, django-oscar and \
         Vendure, each within 30 runs.",
    ),
];
/// Each command, with what it is for.
const COMMANDS: [(&str, &str); 3] = [
    ("interleave test --init", "In your service's folder, write a commented test file. Then fill it in."),
    (
        "interleave test interleave.toml --engine postgres=temporary",
        "Run it. `temporary` starts a throw-away server from PostgreSQL's installed programs; a URL works too.",
    ),
    ("interleave test interleave.toml --engine postgres=temporary --ui", "Watch it in the browser."),
];
const LIVE_ITEMS: [&str; 3] = [
    "`--ui` draws the flow from what it observes: which process wrote or read which table, queue or topic.",
    "A trigger, such as a duplicate or a crash, makes one run that you can watch.",
    "Save a source file, and the run is repeated. The page shows the result before your edit beside the one after it.",
];
const BLIND_ITEMS: [&str; 4] = [
    "Brokers, caches and lock services other than RabbitMQ, Kafka, SQS and Redis. Their calls are not interleaved, and their data is not reset.",
    "State inside your process, such as a cache or a mutex. By default each session gets its own process, like replicas behind a load balancer.",
    "Databases other than PostgreSQL. For MySQL or SQLite, paste the SQL into the playground.",
    "Interleavings beyond the bound that the report states. A result of `holds` is not a proof.",
];
const MORE_ITEMS: [&str; 2] = [
    "`examples/` in the repository has this system and a shop in TypeScript and Python, with their bugs and fixes.",
    "`docs/test/tutorial.md` leads from your own project to a CI job. `docs/reference/test-file.md` lists every key of the test file.",
];
const PLAYGROUND: &str = "Only have SQL? Use the playground";

/// The test file of the report.
const FILE: &str = include_str!("../../../examples/events/double-charge.toml");

/// Renders the page.
pub fn show() -> AnyView {
    set_title(|| crate::ui::labels::titled(TITLE));
    let facts =
        FACTS.map(|(title, text)| view! { <li class="panel"><h2>{title}</h2><p>{with_code(text)}</p></li> });
    let commands = COMMANDS.map(|(command, purpose)| {
        view! { <li>{with_code(purpose)}<pre class="command"><code>{command}</code></pre></li> }
    });
    view! {
        <article class="services" data-testid="services">
            <header>
                <h1>{TITLE}</h1>
                <p>{ABOUT}</p>
            </header>
            <section class="showcase panel">
                <h2>"A real finding"</h2>
                <p>{with_code(REPORT_ABOUT)}</p>
                {report::show()}
            </section>
            <ul class="service-facts">{facts.each()}</ul>
            <div class="service-columns">
                <div class="recipe-notes">
                    <h2>"Three commands"</h2>
                    <ol data-testid="service-commands">{commands.each()}</ol>
                    <h2>"Your own system, live"</h2>
                    {list(&LIVE_ITEMS)}
                    <h2>"What it cannot see"</h2>
                    {list(&BLIND_ITEMS)}
                    <h2>"Read on"</h2>
                    {list(&MORE_ITEMS)}
                    <ul class="recipe-links"><li><a href=playground::PAGE>{PLAYGROUND}</a></li></ul>
                </div>
                <div class="recipe-notes">
                    <h2>"The test behind the finding"</h2>
                    <div class="recipe-file">
                        <div class="recipe-file-head"><h3><code>"examples/events/double-charge.toml"</code></h3></div>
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
