//! Measures and plots the throughput of the selected strategies as contention grows.

use leptos::ev::Custom;
use leptos::prelude::*;
use leptos::task::spawn_local;
use model::search::sweep::{self, SweepPoint, VALUES};
use model::spec::Spec;

use super::state::Comparison;
use crate::client::runs;
use crate::labs::compare;
use crate::labs::state::CatalogHandle;
use crate::pictures::diagram::plot::{Line, plot};
use crate::pictures::diagram::svg::PictureSvg;
use crate::platform::browser;
use crate::platform::reactive::{effect, piece, piece_when, press, text};
use crate::testids;

/// Explains the plot.
const SWEEP_ABOUT: &str = "Runs each strategy live with 1, 2, 4, 8 and 16 concurrent workers. A flat line \
    means that more workers add no throughput. A dashed line violated an invariant. A solid line proves nothing: \
    there is enough stock here, so nothing can be oversold.";
/// The method and its limits.
const SWEEP_WORTH: &str = "The workload is fixed: six purchases per worker, or 100 events shared by the \
    consumers, with no unprotected writer and no injected faults. Short runs report the median of three. Times \
    are wall-clock times on this machine under its current load, so use them to compare, not as a benchmark. \
    Throughput counts completed operations only; latency includes those that gave up.";

/// The measured points of each strategy, with its title.
type Measured = Vec<(String, Vec<SweepPoint>)>;

/// The panel; nothing if the scenario has no parameter for concurrency.
#[component]
pub fn SweepPanel(
    /// The page's state.
    board: Comparison,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
    let measured = RwSignal::new(Measured::new());
    let progress = RwSignal::new(None::<String>);
    let problem = RwSignal::new(None::<String>);
    // The specs that are measured. When the form changes, their results and pending requests are discarded.
    let measured_specs = StoredValue::new(Vec::<Spec>::new());
    effect(move || {
        let specs = board.specs().unwrap_or_default();
        if measured_specs.with_value(|measured_specs| *measured_specs != specs) {
            problem.set(None);
            measured_specs.set_value(Vec::new());
            measured.set(Measured::new());
        }
    });
    // Rotating a phone changes the layout of the plots.
    effect(move || {
        let handle =
            window_event_listener(Custom::<web_sys::Event>::new("resize"), move |_| measured.notify());
        on_cleanup(move || handle.remove());
    });
    // Measuring is slow, so the plots are restored after going back or reloading.
    effect(move || {
        let specs = untrack(|| board.specs()).unwrap_or_default();
        let swept = |spec| Some((title(catalog, spec), runs::swept(spec)?.points));
        if let Some(before) = specs.iter().map(swept).collect() {
            measured_specs.set_value(specs);
            measured.set(before);
        }
    });
    let label = Memo::new(move |_| {
        let scenario = board.form.value("scenario");
        catalog.with_value(|catalog| {
            let card = catalog.scenarios.iter().find(|card| card.name == scenario)?;
            sweep::setting(card).map(|setting| setting.label.clone())
        })
    });
    let measure = move || {
        if progress.with_untracked(Option::is_some) {
            return;
        }
        match untrack(|| board.specs()) {
            Ok(specs) if specs.is_empty() => problem.set(Some(compare::CHOOSE_ONE.to_owned())),
            Ok(specs) => {
                measured_specs.set_value(specs);
                spawn_local(measure_all(measured_specs, catalog, measured, progress, problem));
            }
            Err(sentence) => problem.set(Some(sentence)),
        }
    };
    piece_when(
        move || label.get().is_some(),
        move || {
            let picture = piece(move || plots(&measured.get(), &label.get().unwrap_or_default()));
            view! {
                <section class="panel sweep" aria-labelledby="sweep-title">
                    <h2 id="sweep-title">"Throughput against contention"</h2>
                    <p class="quiet">{SWEEP_ABOUT}</p>
                    <button
                        type="button"
                        class="button"
                        data-testid=testids::SWEEP
                        aria-disabled=text(move || if progress.with(Option::is_some) { "true" } else { "false" })
                        on:click=press(measure)
                    >
                        "Measure"
                    </button>
                    <span class="quiet" role="status">{text(move || progress.get().map(|title| format!(" {title}")).unwrap_or_default())}</span>
                    <p class="fault" role="alert">{piece(move || problem.get())}</p>
                    <div class="sweep-plots">{picture}</div>
                    <details>
                        <summary>"How it is measured"</summary>
                        <p class="quiet">{SWEEP_WORTH}</p>
                    </details>
                </section>
            }
        },
    )
}

async fn measure_all(
    measured_specs: StoredValue<Vec<Spec>>,
    catalog: CatalogHandle,
    measured: RwSignal<Measured>,
    progress: RwSignal<Option<String>>,
    problem: RwSignal<Option<String>>,
) {
    let specs = measured_specs.get_value();
    problem.set(None);
    measured.set(Measured::new());
    for (number, spec) in (1..).zip(&specs) {
        let title = title(catalog, spec);
        progress.set(Some(measuring(&title, number, specs.len())));
        match runs::sweep(spec).await {
            _ if measured_specs.with_value(Vec::is_empty) => break,
            Ok(sweep) => measured.update(|measured| measured.push((title, sweep.points))),
            // The other strategies can still be measured.
            Err(refused) => problem.set(Some(format!("{title}: {}", refused.detail))),
        }
    }
    progress.set(None);
}

fn title(catalog: CatalogHandle, spec: &Spec) -> String {
    catalog.with_value(|catalog| {
        let card = catalog.strategy(&spec.scenario, &spec.strategy);
        card.map_or_else(|| spec.strategy.clone(), |card| card.title.clone())
    })
}

fn plots(measured: &Measured, label: &str) -> Vec<AnyView> {
    let figure = |testid: &'static str, up: &str, lines: Vec<Line>| {
        (!lines.is_empty()).then(|| {
            let picture = plot(browser::width(), &VALUES, &lines, &sweep_along(label), up);
            let label = plotted(up, &plot_description(&lines));
            view! { <figure data-testid=testid><PictureSvg picture label /></figure> }.into_any()
        })
    };
    let mut breaches = lines(measured, |point| point.breaches as f64);
    breaches.retain(|line| line.dashed);
    let mut gave_up = lines(measured, |point| point.gave_up as f64);
    gave_up.retain(|line| line.heights.iter().any(|height| *height > 0.0));
    let figures = [
        figure(testids::SWEEP_PLOT, "completed per second", lines(measured, |point| point.per_second)),
        figure(
            testids::SWEEP_LATENCY,
            "p95 latency (ms)",
            lines(measured, |point| point.p95_us.div_ceil(1_000) as f64),
        ),
        figure(testids::SWEEP_BREACHES, "invariant violations", breaches),
        figure(testids::SWEEP_GAVE_UP, "purchases that gave up despite enough stock", gave_up),
    ];
    figures.into_iter().flatten().collect()
}

fn lines(measured: &Measured, height: fn(&SweepPoint) -> f64) -> Vec<Line> {
    let line = |(place, (title, points)): (usize, &(String, Vec<SweepPoint>))| {
        let held = points.iter().all(|point| point.holds);
        Line {
            name: if held { title.clone() } else { compare::broke(title) },
            heights: points.iter().map(height).collect(),
            dashed: !held,
            place,
        }
    };
    measured.iter().enumerate().map(line).collect()
}

/// Returns a plot's text alternative.
fn plot_description(lines: &[Line]) -> String {
    let line = |line: &Line| {
        let heights: Vec<String> = line.heights.iter().map(|height| format!("{height:.0}")).collect();
        format!("{}: {}", line.name, heights.join(", "))
    };
    lines.iter().map(line).collect::<Vec<_>>().join("; ")
}

/// The progress of the measurement.
fn measuring(strategy: &str, number: usize, all: usize) -> String {
    format!("Measuring {number} of {all}: {strategy}")
}

/// The text alternative of a plot.
fn plotted(up: &str, lines: &str) -> String {
    format!("{up}: {lines}")
}

/// The x axis; `who` names the workers.
fn sweep_along(who: &str) -> String {
    format!("{who} at the same time")
}
