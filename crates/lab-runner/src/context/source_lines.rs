//! Records which line of a strategy's file takes each step.
//!
//! An `async fn` cannot know its caller, but `deref_mut` can. So the steps are reached through a dereference: the
//! compiler reports where `bench.read(..)` is called, and no strategy has to.

use std::ops::{Deref, DerefMut};
use std::panic::Location;

use super::{ActorSetup, Tools};
use crate::backends::store::Session;
use crate::schedule::turn::Turn;

/// One actor's API during a run. It dereferences to [`Tools`].
pub struct ActorContext {
    tools: Tools,
    /// The file whose line numbers are recorded, relative to the repository's root.
    source_path: &'static str,
}

impl ActorContext {
    /// Creates the context of one actor.
    pub fn new(actor: &str, session: Box<dyn Session>, turn: Turn, setup: ActorSetup) -> Self {
        Self { tools: Tools::new(actor, session, turn, setup), source_path: "" }
    }

    /// Makes the entries record their line in this file.
    pub(crate) fn with_source_file(self, source_path: &'static str) -> Self {
        Self { source_path, ..self }
    }
}

impl Deref for ActorContext {
    type Target = Tools;

    fn deref(&self) -> &Tools {
        &self.tools
    }
}

impl DerefMut for ActorContext {
    #[track_caller]
    fn deref_mut(&mut self) -> &mut Tools {
        let caller = Location::caller();
        self.tools.steps.line = (caller.file() == self.source_path).then(|| caller.line());
        &mut self.tools
    }
}
