//! Defines the messages between the server and the browser.

use serde::{Deserialize, Serialize};

use crate::journal::event::Entry;
use crate::journal::hand::Offer;
use crate::journal::verdict::Verdict;
use crate::spec::{Fault, Spec};

/// The feed's protocol version, sent in the first frame.
pub const PROTOCOL: u64 = 1;

/// Where a run stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// It waits for its turn.
    Queued,
    /// It goes on.
    Running,
    /// It has a verdict.
    Finished,
    /// It was cut off, cancelled, or broke; its journal says why.
    Interrupted,
}

impl State {
    /// Whether nothing more will come.
    pub fn is_over(self) -> bool {
        matches!(self, Self::Finished | Self::Interrupted)
    }
}

/// What screens that follow are to show.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Followed {
    /// The id of the run; nothing before the first one, and where several are shown side by side.
    pub run: Option<String>,
    /// The page that such a screen is to be at.
    pub page: Option<String>,
    /// The presenter's view of that page.
    pub look: Look,
}

/// A view of one run, or of several side by side.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Look {
    /// How far it is shown: so many entries of a run, so many microseconds of several. All of it without.
    pub shown: Option<u64>,
    /// The entry that was picked.
    pub picked: Option<u64>,
    /// The pieces of evidence that are lit, in order; of several runs, the entry that is marked in each, or 0.
    pub lit: Vec<u64>,
    /// What is drawn of it.
    pub picture: View,
}

/// What is drawn of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum View {
    /// One timeline lane for each actor.
    #[default]
    Lanes,
    /// Who and what stands where, at the moment that is shown.
    Map,
    /// Both, the map below the lanes.
    Both,
    /// Each actor's position in the strategy's code, above the lanes.
    Code,
    /// Who sent which statement, above the lanes.
    Sql,
    /// The actors that one order, payment or purchase passed through.
    Flow,
}

impl View {
    /// All of them, in the order in which they are offered.
    pub const ALL: [Self; 6] = [Self::Lanes, Self::Map, Self::Both, Self::Code, Self::Sql, Self::Flow];
    /// Their names in an address.
    pub const NAMES: [&'static str; 6] = ["lanes", "map", "both", "code", "sql", "flow"];

    /// The one of this name; the lanes for any other.
    pub fn named(name: &str) -> Self {
        let place = Self::NAMES.iter().position(|known| *known == name);
        place.map_or(Self::Lanes, |place| Self::ALL[place])
    }

    /// The name in an address.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    /// The one that is offered after it, or the first.
    pub fn next(self) -> Self {
        Self::ALL[(self as usize + 1) % Self::ALL.len()]
    }
}

/// A run in a list, and the head of its page.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct RunSummary {
    /// The run's id.
    pub id: String,
    /// Where it stands.
    pub state: State,
    /// What was asked.
    pub spec: Spec,
    /// When it was asked for, in milliseconds since 1970.
    pub created_ms: u64,
    /// How many entries its journal has so far.
    pub entries: u64,
    /// The verdict, when there is one.
    pub verdict: Option<Verdict>,
    /// Whether it stays when older runs make room.
    #[serde(default)]
    pub pinned: bool,
    /// Its place among the runs that wait for a turn, from 1; only while it waits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<u64>,
}

/// A frame of the feed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Frame {
    /// First: whom you talk to.
    Hello {
        /// [`PROTOCOL`].
        #[cfg_attr(feature = "schema", schemars(description = "The protocol's version.", range(min = PROTOCOL, max = PROTOCOL)))]
        protocol: u64,
        /// The run's id.
        run: String,
        /// Where it stands.
        state: State,
    },
    /// Entries in order, without gaps or repeats.
    Entries {
        /// The entries.
        entries: Vec<Entry>,
    },
    /// What the user may do now. Only scheduled runs have it, and only the latest one is sent.
    Offer {
        /// The offer.
        offer: Offer,
    },
    /// Last: the feed is over.
    Bye {
        /// Why, by a name that stays.
        code: Parting,
        /// Why, in words for people.
        reason: String,
    },
}

/// Why a feed is over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Parting {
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
    /// The name in words.
    pub title: String,
    /// The HTTP status.
    pub status: u16,
    /// The sentence for people: what is wrong, and the remedy.
    pub detail: String,
    /// The fields that are wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
}
