//! Renders a diagram as SVG, for cards and for readers without JavaScript.

use crate::platform::reactive::Each;
use leptos::prelude::*;

use super::paint::ROUND_PX;
use super::picture::Picture;
use super::shape::{Anchor, Fill, Point, Shape};

/// Renders a diagram as SVG.
#[component]
pub fn PictureSvg(
    /// The diagram.
    picture: Picture,
    /// The diagram's text alternative.
    label: String,
) -> impl IntoView {
    let view_box = format!("0 0 {:.0} {:.0}", picture.width, picture.height);
    let shapes = picture.shapes.iter().map(shape).each();
    view! {
        <svg class="picture" viewBox=view_box role="img" aria-label=label>
            {shapes}
        </svg>
    }
}

/// Renders a static diagram on the server. `draw` returns the diagram and its text alternative.
#[cfg(feature = "ssr")]
pub fn still(class: &'static str, draw: impl FnOnce() -> (Picture, String)) -> AnyView {
    let (picture, label) = draw();
    let drawn = view! { <PictureSvg picture label /> }.to_html();
    view! { <div class=class inner_html=drawn></div> }.into_any()
}

/// Keeps the server's diagram. The code that draws it is not compiled into the wasm.
#[cfg(not(feature = "ssr"))]
pub fn still(class: &'static str, _: impl FnOnce() -> (Picture, String)) -> AnyView {
    crate::platform::reactive::as_drawn(class)
}

/// Returns the SVG of a dot that travels once along a map's arrow and then disappears. The style sheet animates it.
pub fn travelling(picture: &Picture) -> String {
    let arrow = picture.shapes.iter().find(|shape| matches!(shape, Shape::Arrow { .. }));
    let Some(Shape::Arrow { from, to, ink, .. }) = arrow else { return String::new() };
    let (size, way, ink) =
        (point_list(&[(picture.width, picture.height)]), point_list(&[*from, *to]), ink.name());
    format!(
        "<svg class=picture viewBox=0,0,{size}><path class='line ink-{ink}' pathLength=1 d='M{way}'/></svg>"
    )
}

fn shape(shape: &Shape) -> AnyView {
    match shape {
        Shape::Bar { x, y, w, h, ink, fill } => {
            let class = format!("{} ink-{}", fill_class(*fill), ink.name());
            if *fill == Fill::Hatch {
                return view! { <path d=hatched((*x, *y), *w, *h) class=class></path> }.into_any();
            }
            view! { <rect x=coordinate(*x) y=coordinate(*y) width=coordinate(*w) height=coordinate(*h) rx=if *w < ROUND_PX { "0" } else { "3" } class=class></rect> }.into_any()
        }
        Shape::Line { points, ink, width, dashed } => {
            let class = format!("line{} ink-{}", if *dashed { " dashed" } else { "" }, ink.name());
            view! { <polyline points=point_list(points) stroke-width=coordinate(*width) class=class></polyline> }
                .into_any()
        }
        Shape::Area { points, ink } => {
            let class = format!("solid ink-{}", ink.name());
            view! { <polygon points=point_list(points) class=class></polygon> }.into_any()
        }
        Shape::Circle { at, r, ink, fill } => {
            let class = format!("{} ink-{}", fill_class(*fill), ink.name());
            view! { <circle cx=coordinate(at.0) cy=coordinate(at.1) r=coordinate(*r) class=class></circle> }
                .into_any()
        }
        Shape::Arrow { from, via, to, ink } => {
            let [left, right] = arrow_head(*via, *to);
            let [from, via, to, left, right] = [*from, *via, *to, left, right].map(|at| point_list(&[at]));
            let path = format!("M{from}Q{via} {to}M{left}L{to}L{right}");
            view! { <path d=path stroke-width="2" class=format!("line ink-{}", ink.name())></path> }
                .into_any()
        }
        Shape::Text { at, words, ink, anchor, large } => {
            let class = format!("words{} ink-{}", if *large { " large" } else { "" }, ink.name());
            let anchor = match anchor {
                Anchor::Start => "start",
                Anchor::Middle => "middle",
                Anchor::End => "end",
            };
            view! { <text x=coordinate(at.0) y=coordinate(at.1) text-anchor=anchor class=class>{words.clone()}</text> }
                .into_any()
        }
    }
}

/// The distance between the slanted lines of a hatched bar.
pub const HATCH_APART: f64 = 7.0;

/// Returns the SVG path of a hatched rectangle.
fn hatched((x, y): Point, w: f64, h: f64) -> String {
    let mut path = ["M", &point_list(&[(x, y), (x + w, y), (x + w, y + h), (x, y + h), (x, y)])].concat();
    for line in 1..((w + h) / HATCH_APART).ceil() as usize {
        let along = line as f64 * HATCH_APART;
        let ends = [(along - h).max(0.0), along.min(w)].map(|right| (x + right, y + along - right));
        path += &["M", &point_list(&ends)].concat();
    }
    path
}

/// The angle between an arrow's line and each side of its head, in radians.
const BARB_ANGLE: f64 = 0.45;
/// The length of each side of an arrow's head.
const BARB_PX: f64 = 10.0;

/// The two ends of an arrow's head that points from `via` to `to`.
pub fn arrow_head(via: Point, to: Point) -> [Point; 2] {
    let direction = (to.1 - via.1).atan2(to.0 - via.0);
    [direction + BARB_ANGLE, direction - BARB_ANGLE]
        .map(|angle| (to.0 - BARB_PX * angle.cos(), to.1 - BARB_PX * angle.sin()))
}

/// Formats a position or a length for an SVG attribute, to a tenth of a pixel.
pub fn coordinate(value: f64) -> String {
    format!("{value:.1}")
}

fn fill_class(fill: Fill) -> &'static str {
    match fill {
        Fill::Solid => "solid",
        Fill::Outline => "outline",
        Fill::Hatch => "hatch",
    }
}

fn point_list(points: &[Point]) -> String {
    points.iter().map(|(x, y)| format!("{x:.1},{y:.1}")).collect::<Vec<_>>().join(" ")
}
