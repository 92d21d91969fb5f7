//! Defines the messages between the server and the browser.

use serde::{Deserialize, Serialize};

use crate::journal::event::Entry;
use crate::journal::manual::Offer;
use crate::journal::verdict::Verdict;
use crate::spec::{FieldError, Spec};

/// The feed's protocol version, sent in the first frame.
pub const PROTOCOL: u64 = 1;

/// The state of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "State"))]
pub enum RunState {
    /// It waits for its turn.
    Queued,
    /// It is running.
    Running,
    /// It has a verdict.
    Finished,
    /// It was stopped, cancelled, or failed; its journal says why.
    Interrupted,
}

impl RunState {
    /// Whether the run has ended.
    pub fn is_over(self) -> bool {
        matches!(self, Self::Finished | Self::Interrupted)
    }
}

/// The page and view for the screens that follow a presenter.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Followed {
    /// The run's id; null before the first run, and when several are compared.
    pub run: Option<String>,
    /// The address of the page to show.
    pub page: Option<String>,
    /// The presenter's view of that page.
    pub look: ViewState,
}

/// A view of one run, or of several side by side.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Look"))]
pub struct ViewState {
    /// The replay position: a number of entries. Null shows everything, as a page with several runs always does.
    pub shown: Option<u64>,
    /// The selected entry.
    pub picked: Option<u64>,
    /// The highlighted evidence, in order. For several runs, the marked entry of each, or 0.
    pub lit: Vec<u64>,
    /// The chosen view.
    pub picture: View,
}

/// The way in which a page shows a run. Pages draw `lanes` and `code`, and the timeline for any other name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum View {
    /// The timeline, with a lane for each actor.
    #[default]
    Lanes,
    /// The same as `lanes`.
    Map,
    /// The same as `lanes`.
    Both,
    /// Each actor's position in the strategy's code.
    Code,
    /// The same as `lanes`.
    Sql,
    /// The same as `lanes`.
    Flow,
}

impl View {
    /// The views that a page draws, in the order of their buttons.
    pub const DRAWN: [Self; 2] = [Self::Lanes, Self::Code];
    /// The names that the API accepts, in the order of the variants.
    pub const NAMES: [&'static str; 6] = ["lanes", "map", "both", "code", "sql", "flow"];

    /// Returns the view with this name, or the default one if no page draws such a view.
    pub fn named(name: &str) -> Self {
        Self::DRAWN.into_iter().find(|view| view.name() == name).unwrap_or_default()
    }

    /// The name in an address.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    /// Returns the next view, wrapping around.
    pub fn next(self) -> Self {
        Self::DRAWN.into_iter().skip_while(|view| *view != self).nth(1).unwrap_or_default()
    }
}

/// A run in a list, and the head of its page.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct RunSummary {
    /// The run's id.
    pub id: String,
    /// Its state.
    pub state: RunState,
    /// Its spec.
    pub spec: Spec,
    /// When it was requested, in milliseconds since 1970.
    pub created_ms: u64,
    /// The number of entries in its journal so far.
    pub entries: u64,
    /// The verdict, when there is one.
    pub verdict: Option<Verdict>,
    /// Whether it is kept when old runs are deleted.
    #[serde(default)]
    pub pinned: bool,
    /// Its position in the queue, from 1; only while it waits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<u64>,
}

/// A frame of the feed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Frame {
    /// The first frame, which identifies the protocol and the run.
    Hello {
        /// [`PROTOCOL`].
        #[cfg_attr(feature = "schema", schemars(description = "The protocol's version.", range(min = PROTOCOL, max = PROTOCOL)))]
        protocol: u64,
        /// The run's id.
        run: String,
        /// The run's state.
        state: RunState,
    },
    /// Entries in order, without gaps or repeats.
    Entries {
        /// The entries.
        entries: Vec<Entry>,
    },
    /// The moves that the user may make now. Only scheduled runs have it, and only the latest one is sent.
    Offer {
        /// The offer.
        offer: Offer,
    },
    /// The last frame.
    Bye {
        /// The reason, as a stable code.
        code: CloseReason,
        /// The reason, as a sentence.
        reason: String,
    },
}

/// The reason why a feed ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "Parting"))]
pub enum CloseReason {
    /// The run is over, and all its entries were sent.
    Complete,
    /// The run was deleted or evicted before all its entries were sent, and the rest is gone.
    Forgotten,
    /// The server is stopping. A client that reconnects continues after its last seq.
    Stopping,
    /// The journal cannot be read or written. A client that reconnects continues after its last seq.
    Broken,
}

/// A refusal, as `application/problem+json` (RFC 9457).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Problem {
    /// A stable name: `/problems/bad-spec`.
    #[serde(rename = "type")]
    pub kind: String,
    /// A short title.
    pub title: String,
    /// The HTTP status.
    pub status: u16,
    /// A sentence that says what is wrong, and how to fix it.
    pub detail: String,
    /// The invalid fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<FieldError>,
}
