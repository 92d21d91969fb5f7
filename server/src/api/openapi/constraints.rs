//! Describes the constraints that handlers enforce on query parameters declared as text.

use model::journal::event::ENTRIES_MAX;
use serde_json::{Value, json};

use crate::api::calls::Call;
use crate::api::follow::{LEAD, LIT_MAX, PAGE_MAX, SHOWN_US_MAX};
use crate::api::runs::LIST;

/// A run's ID.
const UUID: &str = "^[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$";
/// A character that a browser leaves unchanged in an address.
const URL_CHARACTER: &str = r"[!$-&(-;=?-\[\]-_a-z|~]";

/// Adds its constraints to the description of a call's parameter.
pub(super) fn apply(call: &Call, name: &str, mut described: Value) -> Value {
    let is_lead = call.id == LEAD.id;
    let schema = &mut described["schema"];
    match name {
        "before" if call.id == LIST.id => schema["pattern"] = json!(UUID),
        "page" if is_lead => {
            let dashboard = format!(r"/dashboard\?({URL_CHARACTER}*&)?system=");
            schema["pattern"] = json!(format!(r"^(/runs/|/compare\?|{dashboard}){URL_CHARACTER}*$"));
            schema["maxLength"] = json!(PAGE_MAX);
            described["required"] = json!(true);
        }
        "shown" if is_lead => *schema = json!({ "type": "integer", "minimum": 0, "maximum": SHOWN_US_MAX }),
        "picked" if is_lead => *schema = json!({ "type": "integer", "minimum": 1, "maximum": ENTRIES_MAX }),
        "lit" if is_lead => {
            schema["pattern"] = json!(format!("^[0-9]{{1,19}}(,[0-9]{{1,19}}){{0,{}}}$", LIT_MAX - 1));
        }
        _ => {}
    }
    described
}
