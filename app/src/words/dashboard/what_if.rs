//! Holds the texts around the ideas of a scene. Each idea's own texts are in `app/ideas.json`.

use model::spec::Spec;

use super::{many, texts};

texts! {
    TAB = "What if";
    TRY = "Try";
    PLAYING = "playing";
    WORKS = "works";
    STILL_BROKEN = "still broken";
    BREAKS = "breaks";
    BACK = "Back to the scene";
    RECORDING = "Recording the run\u{2026}";
    ONLY_IF = "Only if ";
    ASSUMPTIONS = "All assumptions of the tested guarantee";
    ANOTHER = "Another idea? Change the SQL with Edit and run, which tries every order.";
    CODE = "Its code; + marks what differs";
    STEP_THROUGH = "Step through this run";
}

/// An idea in the list, below the tab's name.
pub fn item(question: &str) -> String {
    format!("\u{2026} {question}")
}

pub fn heading(question: &str) -> String {
    format!("What if {question}")
}

/// The shop's name for a column of a lab.
pub fn column_in_shop(column: &str) -> &str {
    if column == "quantity" { "amount" } else { column }
}

/// Says how an idea's run, which comes from a lab, differs from the shop of the scenes.
pub fn premise(spec: &Spec) -> Option<String> {
    let difference = match spec.scenario.as_str() {
        "stock" => {
            &format!("the stock starts at {}, not 10", many(spec.setting("quantity"), "unit", "units"))
        }
        "order-status" if spec.setting("deltas") == 1 => "an order has two events, which carry changes",
        "order-status" => "an order has two events, not three",
        "payments" => "the work is to charge a payment",
        "checkout" => "a coordinator calls each service, without events",
        "order-placed" => "a warehouse ships a parcel for every event",
        "shop" => "the retry comes while the first request still runs",
        _ => return None,
    };
    Some(format!("Unlike in the scene, {difference}."))
}

pub fn source(database: &str) -> String {
    format!("A real run, recorded on {database}; any fault is simulated.")
}

pub fn unknown(id: &str) -> String {
    format!("This scene has no idea called \u{201c}{id}\u{201d}. Choose one of these.")
}

pub fn server_lacks(database: &str) -> String {
    format!(
        "Not run here: this server has no {database}. The answer is the one that our tests get on {database}. To see the run, install {database} and restart the server, or connect one with `--engine postgres=URL`."
    )
}

pub fn site_lacks(database: &str) -> String {
    format!(
        "Not run here: this site was recorded without {database}. The answer is the one that our tests get on {database}. To see the run, start Interleave with `--engine postgres=URL`."
    )
}
