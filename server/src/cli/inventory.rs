//! Implements the hidden command `inventory`, from which this repository's tests take their lists.
//!
//! The output is JSON, and may change in any release.

use model::shop::incidents::INCIDENTS;
use model::shop::scenes::SceneSpec;
use serde_json::{Value, json};

use super::exit::Exit;
use super::say_to_programs;

/// Prints the scenes, the incidents, and the fixes of `interleave test`.
pub(super) fn inventory() -> Exit {
    let scenes: Vec<&str> = SceneSpec::all().map(|scene| scene.name).collect();
    let incidents: Vec<Value> = INCIDENTS
        .iter()
        .map(|it| json!({ "name": it.name, "cases": it.cases.len(), "choices": it.choices.len() }))
        .collect();
    let lists = json!({ "scenes": scenes, "incidents": incidents, "fixes": service_test::fixes() });
    say_to_programs(&format!("{lists:#}\n"));
    Exit::Fine
}
