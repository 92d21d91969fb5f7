//! Shows a process that crashes while it has an event.

use lab::shop::{Process, Protection};

use crate::parts::shop_stage::script::Script;
use crate::words::dashboard::stage::openings;

pub fn script(process: Process) -> Script {
    let guard = if process == Process::Service { Protection::Publishing } else { Protection::Dedup };
    Script { guard: Some(guard), ..Script::new(openings::crash(process)) }
}
