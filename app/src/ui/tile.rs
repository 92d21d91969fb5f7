//! Shows one live number with its label and a sparkline.

use leptos::prelude::*;

use crate::platform::reactive::{Live, text};

/// The height of a sparkline in its own units.
const HEIGHT: f64 = 100.0;

/// A label, a value and a sparkline. Put tiles in an element of the class `tiles` to lay them out.
#[component]
pub fn Tile(
    /// The name of the metric.
    label: &'static str,
    /// The current value, formatted.
    value: Live<String>,
    /// Evenly spaced recent values, oldest first. The scale starts at zero.
    series: Live<Vec<f64>>,
    /// The name for tests. The value's element has the same with `-value` appended.
    #[prop(into)]
    testid: String,
    /// A few words beside the value.
    #[prop(optional)]
    detail: Option<Live<String>>,
) -> impl IntoView {
    let line = Memo::new(move |_| sparkline(&series()));
    view! {
        <div class="tile" data-testid=testid.clone()>
            <span class="tile-label">{label}</span>
            <span class="tile-numbers">
                <span class="tile-value" data-testid=format!("{testid}-value")>{value}</span>
                <span class="tile-detail">{detail}</span>
            </span>
            <svg class="sparkline" viewBox="0 -4 1000 108" preserveAspectRatio="none" aria-hidden="true">
                <path class="sparkline-area" d=text(move || format!("M0,{HEIGHT}L{} 1000,{HEIGHT}", line.get()))></path>
                <polyline points=text(move || line.get())></polyline>
            </svg>
        </div>
    }
    .into_any()
}

/// The points of a line that is 1000 wide. Values below 1 do not fill the height, so that noise stays small.
fn sparkline(series: &[f64]) -> String {
    let top = series.iter().copied().fold(1.0, f64::max);
    let steps = series.len().saturating_sub(1).max(1);
    let point = |(index, value): (usize, &f64)| {
        format!("{},{}", index * 1000 / steps, (HEIGHT * (1.0 - value.max(0.0) / top)).round() as i64)
    };
    series.iter().enumerate().map(point).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sparkline_scales_from_zero_to_its_peak() {
        assert_eq!(sparkline(&[0.0, 8.0, 4.0]), "0,100 500,0 1000,50");
        assert_eq!(sparkline(&[0.0, 0.0]), "0,100 1000,100");
        assert_eq!(sparkline(&[]), "");
    }
}
