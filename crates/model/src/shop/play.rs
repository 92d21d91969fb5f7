//! Defines the request to play one side of a scene on a shop, and the report of that play with its code.

use serde::{Deserialize, Serialize};

use super::settings::named;
use super::{ActionResult, Trace};

/// The body that opens a scene, which resets the shop and gives it the settings of one side.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemSceneRequest"))]
#[serde(deny_unknown_fields)]
pub struct SceneRequest {
    /// The scene's name, such as `lost-update`.
    pub scene: String,
    /// The side's index; if left out, the side that goes wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub side: Option<usize>,
    /// Whether the side's triggers are pressed too.
    #[serde(default)]
    pub play: bool,
}

impl SceneRequest {
    /// Creates the body.
    pub fn new(scene: &str, side: usize, play: bool) -> Self {
        Self { scene: scene.to_owned(), side: Some(side), play }
    }
}

named! {
    /// The progress of a play.
    PlayState as "SystemPlayState" {
        /// The scene is open, and no trigger was asked for.
        Ready = "ready",
        /// The triggers are being pressed, or the audit has not yet judged their orders.
        Playing = "playing",
        /// The last result is the verdict.
        Ended = "ended",
        /// The play has no verdict, for the reason in `error`.
        Failed = "failed",
    }
}

/// One side of a scene, as far as a shop has played it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemScenePlay"))]
pub struct ScenePlay {
    /// The play's number. Each request to a shop gets a higher one.
    pub number: u64,
    /// The scene's name.
    pub scene: String,
    /// The side's index.
    pub side: usize,
    /// The progress.
    pub state: PlayState,
    /// The result of each trigger that has been pressed.
    pub results: Vec<ActionResult>,
    /// The steps of all the play's orders so far, without their SQL, by order.
    pub traces: Vec<Trace>,
    /// The transaction that decides, once the play has ended.
    pub code: Option<Listing>,
    /// The reason why the play failed.
    pub error: Option<String>,
}

impl ScenePlay {
    /// A play in which nothing has happened.
    pub fn new(number: u64, scene: &str, side: usize, state: PlayState) -> Self {
        Self {
            number,
            scene: scene.to_owned(),
            side,
            state,
            results: Vec::new(),
            traces: Vec::new(),
            code: None,
            error: None,
        }
    }
}

/// The code that decides how a scene ends, with its transaction's bounds, its guards and its branches.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemListing"))]
pub struct Listing {
    /// The actor and the moment, such as "The consumer, on the second delivery".
    pub title: String,
    /// The order whose trace has the statements.
    pub order_id: u64,
    /// The lines.
    pub lines: Vec<CodeLine>,
    /// A warning for a reader who copies or changes the code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub caveat: Option<String>,
}

/// A statement, a part of one, or a comment for a step that is not SQL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemCodeLine"))]
pub struct CodeLine {
    /// The `seq` of the trace's step to which the line belongs.
    pub seq: u64,
    /// The line, in which "…" stands for bookkeeping columns. A comment begins with `--`.
    pub text: String,
    /// A comment at the end of a statement's line, without its `--`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remark: Option<String>,
    /// The whole statement with its values; null for a comment, and for a clause that only another database needs.
    pub statement: Option<String>,
    /// Whether the protection adds this line.
    pub is_added: bool,
    /// Whether this play's outcome depends on this line. A copy needs the other lines too.
    pub decides: bool,
    /// Whether the line was not reached. A statement is then shown as it ran for the first delivery.
    pub is_skipped: bool,
    /// The outcome of the statement that ends on this line, in a few words.
    pub result: Option<String>,
    /// Whether that outcome damages the data.
    pub is_wrong: bool,
}
