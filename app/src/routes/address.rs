//! Stores the view of a run (position, selected entry and picture) in the page's URL, so that it can be linked.

use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;
use model::journal::wire::{View, ViewState};
pub use model::spec::query::encode;

use crate::platform::browser;
use crate::platform::reactive::effect;
use crate::platform::static_site::StaticSite;

/// The key-value pairs of a query, not percent-encoded.
pub type Pairs = Vec<(String, String)>;
/// A reactive source of query pairs.
pub type LivePairs = Arc<dyn Fn() -> Pairs + Send + Sync>;

/// The key that opens a page as a presentation.
pub const PRESENT_KEY: &str = "present";
/// The key of the number of entries that are shown.
pub const SHOWN_KEY: &str = "shown";
/// The key of the selected entry.
pub const PICKED_KEY: &str = "picked";
/// The key that chooses between a run's timeline and its code.
pub const PICTURE_KEY: &str = "picture";
/// Names the tab that is open at first.
pub const SECTION_KEY: &str = "section";
/// With the value [`ALL_DETAIL`], a page opens every group of settings and every tab.
pub const DETAIL_KEY: &str = "detail";
/// The only value of [`DETAIL_KEY`] that has an effect.
pub(crate) const ALL_DETAIL: &str = "all";

/// The minimum time between two changes of the address: browsers refuse more than 100 changes in 30 seconds.
const UPDATE_INTERVAL: Duration = Duration::from_millis(500);

/// The query with which the page was opened.
#[derive(Clone)]
struct Query(Pairs);

/// Makes the address's query available to all parts of the page.
pub fn provide(pairs: Pairs) {
    provide_context(Query(pairs));
}

/// Returns the query with which the page was opened.
pub fn query() -> Pairs {
    use_context().map(|Query(pairs)| pairs).unwrap_or_default()
}

/// Returns the value that a key had when the page was opened.
pub(crate) fn initial_value(key: &str) -> Option<String> {
    value(&query(), key)
}

/// Whether the page was opened with `detail=all`, so that everything that can be collapsed starts open.
pub(crate) fn opens_all() -> bool {
    initial_value(DETAIL_KEY).as_deref() == Some(ALL_DETAIL)
}

/// Returns the items of a key's comma-separated value.
pub fn listed(pairs: &[(String, String)], key: &str) -> Vec<String> {
    let list = value(pairs, key).unwrap_or_default();
    list.split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// The value of a key.
pub fn value(pairs: &[(String, String)], key: &str) -> Option<String> {
    pairs.iter().find(|(name, _)| name == key).map(|(_, value)| value.clone())
}

/// Parses the view of a run from a query.
pub(crate) fn parse_view(pairs: &[(String, String)]) -> ViewState {
    let number = |key| value(pairs, key)?.parse().ok();
    let picture = View::named(&value(pairs, PICTURE_KEY).unwrap_or_default());
    ViewState { shown: number(SHOWN_KEY), picked: number(PICKED_KEY), lit: Vec::new(), picture }
}

/// Returns the query pairs of a view.
pub fn pairs(look: &ViewState, is_presented: bool) -> Pairs {
    let optional = [
        (SHOWN_KEY, look.shown.map(|shown| shown.to_string())),
        (PICKED_KEY, look.picked.map(|seq| seq.to_string())),
        (PICTURE_KEY, (look.picture != View::Lanes).then(|| look.picture.name().to_owned())),
        (PRESENT_KEY, is_presented.then(|| "1".to_owned())),
    ];
    optional.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))).collect()
}

/// Keeps the URL up to date. A change of `subject`, which says what the page shows, is applied at once; changes of
/// `view` are throttled.
pub(crate) fn keep_updated(subject: LivePairs, view: LivePairs) {
    let update_trigger = RwSignal::new(());
    let is_due = StoredValue::new(false);
    let schedule_update = move || {
        if !is_due.get_value() {
            is_due.set_value(true);
            let change = move || {
                is_due.try_set_value(false);
                update_trigger.try_set(());
            };
            set_timeout(change, UPDATE_INTERVAL);
        }
    };
    let tracked_view = Arc::clone(&view);
    effect(move || {
        tracked_view();
        schedule_update();
    });
    Effect::new(move |before: Option<String>| {
        update_trigger.track();
        let mut pairs = subject();
        pairs.extend(untrack(|| view()));
        let query = encode(&pairs);
        let exported_scene = StaticSite::current().and_then(|site| site.scene_target(&query));
        let address = exported_scene.unwrap_or_else(|| browser::path() + &query);
        if before.as_ref() != Some(&address) && !browser::replace_address(&address) {
            schedule_update();
            return String::new();
        }
        address
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn view_round_trips_through_the_query() {
        let looks = [
            ViewState::default(),
            ViewState { shown: Some(0), picked: None, lit: Vec::new(), picture: View::Code },
            ViewState { shown: None, picked: Some(9), lit: Vec::new(), picture: View::Lanes },
        ];
        for seen in looks {
            assert_eq!(parse_view(&pairs(&seen, true)), seen);
        }
        assert!(pairs(&ViewState::default(), false).is_empty());
        assert_eq!(
            encode(&pairs(
                &ViewState { picked: Some(9), picture: View::Code, ..ViewState::default() },
                false
            )),
            "?picked=9&picture=code"
        );
    }

    #[test]
    fn name_that_is_no_view_gives_the_default_one() {
        for name in ["map", "sql", "flow", "both", "mosaic"] {
            assert_eq!(parse_view(&[(PICTURE_KEY.to_owned(), name.to_owned())]), ViewState::default());
        }
    }
}
