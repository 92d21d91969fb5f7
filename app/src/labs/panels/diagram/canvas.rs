//! Repaints the canvas from the replay, at most once per animation frame.

use super::height;
use crate::labs::panels::explanation;
use crate::labs::state::CatalogHandle;
use crate::labs::state::explanation::cited_in_headline;
use crate::labs::state::replay::Replay;
use crate::pictures::diagram::axis::Zoom;
use crate::pictures::diagram::paint::{Colours, paint};
use crate::pictures::diagram::picture::{DiagramOptions, HistogramExtent, Picture, View};
use crate::pictures::diagram::svg::travelling;
use crate::platform::browser::{self, THEME_EVENT};
use crate::platform::reactive::{Live, effect, flag, piece_when};
use crate::testids;
use leptos::ev::Custom;
use leptos::html::Canvas;
use leptos::prelude::*;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{HtmlElement, MouseEvent, PointerEvent, ResizeObserver};

/// A run's diagram on a canvas. A click on a mark selects its entry.
#[component]
pub fn LivePicture(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
    /// Whether it is drawn in large type.
    presenting: RwSignal<bool>,
    /// The painter of the canvas.
    painter: Painter,
    /// The entry under the pointer.
    hover: RwSignal<Option<u64>>,
    /// The kind of diagram.
    view: Memo<View>,
    /// The text alternative.
    label: Live<String>,
    /// False while hydrating, so that the page starts as the server wrote it.
    scripted: RwSignal<bool>,
) -> impl IntoView {
    let canvas = NodeRef::<Canvas>::new();
    watch(canvas, painter, replay, catalog, presenting, Some(view));
    // Clear the hover when the canvas is removed.
    on_cleanup(move || {
        hover.try_set(None);
    });
    view! {
        <canvas
            node_ref=canvas
            role="img"
            class:is-ready=flag(move || scripted.get())
            class:is-pointing=flag(move || hover.get().is_some())
            aria-label=label
            data-testid=testids::DIAGRAM
            on:pointerdown=move |event| painter.start_drag(&event)
            on:pointermove=move |event| {
                if let Some((from, to)) = painter.dragged(&event) {
                    replay.zoom.set(Zoom::Part(from, to));
                }
            }
            on:pointerup=move |_| painter.drag.set_value(None)
            on:pointerleave=move |_| painter.drag.set_value(None)
            on:click=move |event| {
                // The end of a drag selects nothing.
                if let Some(seq) = painter.hit(&event).filter(|_| !painter.was_dragged.get_value()) {
                    painter.zoom_into_column(replay, seq);
                    replay.select(seq);
                }
            }
            on:mousemove=move |event| hover.set(painter.hit(&event))
            on:mouseleave=move |_| hover.set(None)
        ></canvas>
        {piece_when(move || view.get() == View::Map, || view! { <div class="travel" aria-hidden="true"></div> })}
    }
}

/// Paints a canvas, and holds the last diagram, the pending request and the state of a drag.
#[derive(Debug, Clone, Copy)]
pub struct Painter {
    picture: StoredValue<Option<Picture>>,
    next: StoredValue<Option<(usize, DiagramOptions)>>,
    is_due: StoredValue<bool>,
    /// The cached colours. Reading them makes the browser compute the style of the whole page.
    colours: StoredValue<Option<Colours>>,
    /// The visible range of the run, as fractions of the axis.
    pub part: RwSignal<(f64, f64)>,
    /// The extent of the histograms, if lanes are drawn as histograms.
    pub columns: RwSignal<Option<HistogramExtent>>,
    /// The histogram extents of all runs in the same comparison.
    beside: StoredValue<Vec<RwSignal<Option<HistogramExtent>>>>,
    /// The drag in progress.
    drag: StoredValue<Option<Drag>>,
    /// The entry that was last brought into view: the focused one, or the latest.
    followed: StoredValue<Option<u64>>,
    /// Whether the pointer has moved the diagram since it was pressed.
    was_dragged: StoredValue<bool>,
    /// Whether the explanation's first sentence is beside it; the cited marks then show their numbers.
    pub is_told: bool,
}

/// The state of a drag.
#[derive(Debug, Clone, Copy)]
struct Drag {
    /// The pointer's x coordinate in the window at the start.
    x: f64,
    /// The diagram's width on the screen.
    width: f64,
    /// The visible range at the start.
    part: (f64, f64),
}

/// The widest diagram whose text is readable when it is scaled to A4 paper.
const PAPER_PX: f64 = 860.0;
/// In a presentation, more lanes than this also take the legend's space, and the legend needs scrolling.
const LANES_WITH_LEGEND: usize = 7;
/// The minimum movement of a drag. Less is a click.
const DRAG_PX: f64 = 5.0;

impl Default for Painter {
    fn default() -> Self {
        Self {
            picture: StoredValue::new(None),
            next: StoredValue::new(None),
            is_due: StoredValue::new(false),
            colours: StoredValue::new(None),
            part: RwSignal::new((0.0, 1.0)),
            columns: RwSignal::new(None),
            beside: StoredValue::new(Vec::new()),
            drag: StoredValue::new(None),
            followed: StoredValue::new(None),
            was_dragged: StoredValue::new(false),
            is_told: true,
        }
    }
}

impl Painter {
    /// Creates a painter for another run of a comparison. All painters made from one share a histogram scale.
    #[must_use]
    pub fn another(&self) -> Self {
        let painter = Self { beside: self.beside, ..Self::default() };
        self.beside.update_value(|all| all.push(painter.columns));
        painter
    }

    /// Whether lanes are drawn as histograms (tracked).
    pub fn is_counted(&self) -> bool {
        self.columns.get().is_some()
    }

    /// Returns the extent that covers the histograms of all compared runs (tracked).
    fn reach(&self) -> HistogramExtent {
        self.beside.with_value(|all| {
            all.iter().filter_map(Get::get).fold(HistogramExtent::default(), HistogramExtent::with)
        })
    }

    /// Returns the entry under the pointer.
    pub fn hit(&self, event: &MouseEvent) -> Option<u64> {
        let canvas: HtmlElement = event.target()?.dyn_into().ok()?;
        // In a presentation, CSS scales the canvas up.
        let on_screen = canvas.get_bounding_client_rect();
        let times = f64::from(canvas.client_width()) / on_screen.width();
        let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
        let at = ((x - on_screen.left()) * times, (y - on_screen.top()) * times);
        self.picture.with_value(|picture| picture.as_ref()?.hit(at))
    }

    /// Returns the visible range after zooming by `times` around its middle.
    pub fn magnified(&self, times: f64) -> (f64, f64) {
        let (from, to) = self.part.get_untracked();
        let length = ((to - from) / times).min(1.0);
        let start = ((from + to - length) / 2.0).clamp(0.0, 1.0 - length);
        (start, start + length)
    }

    /// In a histogram, zooms in on an entry until single marks are visible.
    fn zoom_into_column(&self, replay: Replay, seq: u64) {
        let width = self.picture.with_value(|picture| {
            picture.as_ref().filter(|picture| picture.columns.is_some()).map(|picture| picture.width)
        });
        let Some(width) = width else { return };
        let axis = replay.axis_now();
        if let Some(zoom) = replay.with_folded(|folded| Zoom::around(folded, axis, seq, width)) {
            self.look_again();
            replay.zoom.set(zoom);
        }
    }

    fn start_drag(&self, event: &PointerEvent) {
        // A second finger zooms the page, and ends the drag.
        if event.button() != 0 || !event.is_primary() {
            return self.drag.set_value(None);
        }
        let canvas = event.current_target().and_then(|target| target.dyn_into::<HtmlElement>().ok());
        let width = canvas.map_or(1.0, |canvas| canvas.get_bounding_client_rect().width());
        let (x, part) = (f64::from(event.client_x()), self.part.get_untracked());
        self.drag.set_value(Some(Drag { x, width, part }));
        self.was_dragged.set_value(false);
    }

    /// The visible range during a drag; nothing if there is no drag, or if the whole run is in view.
    fn dragged(&self, event: &PointerEvent) -> Option<(f64, f64)> {
        let Drag { x, width, part: (from, to) } = self.drag.get_value()?;
        let (by, length) = (x - f64::from(event.client_x()), to - from);
        if event.buttons() == 0 {
            // The button was released outside the page.
            self.drag.set_value(None);
            return None;
        }
        if length >= 1.0 || !self.was_dragged.get_value() && by.abs() < DRAG_PX {
            return None;
        }
        self.was_dragged.set_value(true);
        let start = (from + by / width * length).clamp(0.0, 1.0 - length);
        Some((start, start + length))
    }

    /// Makes the next diagram bring the focused entry into view, even if it has not changed.
    pub fn look_again(&self) {
        self.followed.set_value(None);
    }

    /// Returns the entry that the next diagram must show (tracked).
    fn focus(&self, replay: Replay, zoom: Zoom, shown: usize) -> Option<u64> {
        // A range that the user chose moves only when the focus changes or the run advances.
        let is_whole = replay.is_over() && replay.position.get().is_none();
        let focus = replay.focus();
        let followed = focus.or_else(|| (!is_whole).then_some(shown as u64));
        let before = self.followed.get_value();
        self.followed.set_value(followed);
        let has_changed = followed != before && self.drag.with_value(Option::is_none);
        if matches!(zoom, Zoom::Part(..)) { followed.filter(|_| has_changed) } else { focus }
    }

    /// Requests a drawing on the next animation frame. Only the latest request is drawn.
    fn request_draw(&self, canvas: NodeRef<Canvas>, replay: Replay, shown: usize, mut look: DiagramOptions) {
        if let (Zoom::Part(..), None) = (look.zoom, look.focus) {
            // Keep the focus of the previous request, which has not been drawn yet.
            look.focus = self.next.with_value(|next| next.as_ref().and_then(|(_, before)| before.focus));
        }
        let prints = browser::is_printing();
        look.width = if prints { look.width.min(PAPER_PX) } else { look.width };
        self.next.set_value(Some((shown, look)));
        if prints {
            self.colours.set_value(None);
            untrack(|| self.draw(canvas, replay));
            return;
        }
        if self.is_due.get_value() {
            return;
        }
        self.is_due.set_value(true);
        let painter = *self;
        request_animation_frame(move || {
            // By then the canvas and its painter may have been removed.
            if painter.is_due.try_update_value(|is_due| *is_due = false).is_some() {
                painter.draw(canvas, replay);
            }
        });
    }

    fn draw(&self, canvas: NodeRef<Canvas>, replay: Replay) -> Option<()> {
        let canvas = canvas.get_untracked()?;
        let (shown, mut look) = self.next.try_update_value(Option::take)??;
        let known = self.colours.try_update_value(Option::take)?;
        let colours = known.or_else(|| Colours::of(&canvas, look.large))?;
        let with_legend = replay.with_folded_at(shown, |folded| folded.lanes.len() <= LANES_WITH_LEGEND)?;
        let room = if look.large {
            height::presented(&canvas, with_legend)
        } else if look.view != View::Map && !look.lit.is_empty() {
            height::for_proof(&canvas)
        } else {
            height::manual(&canvas).or_else(|| height::in_low_window(&canvas, replay, &look))
        };
        look.room = room.map(|room| room / colours.times);
        let picture = replay.with_folded_at(shown, |folded| Picture::of(folded, &look))?;
        paint(&canvas, &picture, &colours);
        self.colours.set_value(Some(colours));
        if look.view != View::Map && self.part.get_untracked() != picture.part {
            self.part.set(picture.part);
            // Store the range to which the diagram scrolled. It is already drawn, so nothing is notified.
            if let (Zoom::Part(..), Some(mut zoom)) = (look.zoom, replay.zoom.try_write_untracked()) {
                *zoom = Zoom::Part(picture.part.0, picture.part.1);
            }
        }
        if self.columns.get_untracked() != picture.columns {
            self.columns.set(picture.columns);
        }
        let step = |picture: &Picture| picture.spots.first().copied();
        // On a map, animate a new step once along its arrow.
        if look.view == View::Map
            && self.picture.with_value(|last| last.as_ref().and_then(step)) != step(&picture)
            && let Some(way) = canvas.next_element_sibling()
        {
            way.set_inner_html(&travelling(&picture));
        }
        self.picture.set_value(Some(picture));
        Some(())
    }
}

/// Redraws whenever the diagram's inputs change. Without a view it draws the lanes of a run in a comparison, which has no
/// explanation in a presentation.
pub fn watch(
    canvas: NodeRef<Canvas>,
    painter: Painter,
    replay: Replay,
    catalog: CatalogHandle,
    presenting: RwSignal<bool>,
    view: Option<Memo<View>>,
) {
    let width = RwSignal::new(0.0);
    let theme = RwSignal::new(0_u32);
    effect(move || {
        if let Some(frame) = canvas.get().and_then(|canvas| canvas.parent_element()) {
            observe_width(frame.unchecked_into(), width);
        }
        let handle = window_event_listener(Custom::<web_sys::Event>::new(THEME_EVENT), move |_| {
            theme.update(|theme| *theme += 1);
        });
        on_cleanup(move || handle.remove());
        observe_scheme(theme);
    });
    effect(move || {
        theme.track();
        presenting.track();
        width.track();
        painter.colours.set_value(None);
    });
    effect(move || {
        theme.track();
        replay.generation.track();
        // The caption above the diagram takes space too.
        let is_told =
            painter.is_told && replay.position.get().is_none() && (view.is_some() || !presenting.get());
        let cited = if is_told { cited_in_headline(replay) } else { Vec::new() };
        let width = width.get();
        if width <= 0.0 {
            return;
        }
        let view = view.map_or(View::Lanes, |view| view.get());
        let (selected, lit) = (replay.selected.get(), replay.lit.get());
        let mut shown = replay.shown();
        // A map shows one moment: that of the evidence, or of the selected entry.
        if view == View::Map {
            let focused = lit.last().copied().or(selected).and_then(|seq| usize::try_from(seq).ok());
            shown = focused.map_or(shown, |seq| seq.min(shown));
        }
        let zoom = replay.zoom.get();
        let look = DiagramOptions {
            view,
            width,
            large: presenting.get(),
            room: None,
            axis: replay.axis_now(),
            zoom,
            length: replay.is_over().then(|| replay.count.get()),
            focus: painter.focus(replay, zoom, shown),
            selected,
            now: replay.happens_now(),
            lit,
            cited,
            breaches: replay.breaches(catalog),
            saves: explanation::saves(replay),
            shares_queue: replay.shares_queue(catalog),
            reach: painter.reach(),
        };
        painter.request_draw(canvas, replay, shown, look);
    });
}

fn observe_width(frame: HtmlElement, width: RwSignal<f64>) {
    let measured = frame.clone();
    // The observer also reports the first width, after layout; measuring now would force a second layout.
    let measure = move || width.set(f64::from(measured.client_width()));
    let callback = Closure::<dyn Fn()>::new(measure);
    if let Ok(observer) = ResizeObserver::new(callback.as_ref().unchecked_ref()) {
        observer.observe(&frame);
    }
    // The observer lives as long as the page, because every navigation loads a new document.
    callback.forget();
}

fn observe_scheme(theme: RwSignal<u32>) {
    let Ok(Some(query)) = window().match_media("(prefers-color-scheme: dark)") else {
        return;
    };
    let callback = Closure::<dyn Fn()>::new(move || theme.update(|theme| *theme += 1));
    query.set_onchange(Some(callback.as_ref().unchecked_ref()));
    callback.forget();
    // The query must outlive this function, or its handler may be collected with it.
    std::mem::forget(query);
}
