//! Converts between step ids and the plain numbers by which a [`Cause`] marks its steps.

use sql_check::Cause;

use crate::step::ids::StepId;

pub(crate) trait Marks {
    /// A cause whose sentence speaks of these steps.
    fn with_steps(sentence: String, steps: Vec<StepId>) -> Self;

    /// The steps that the sentence speaks of, in order.
    fn marked(&self) -> Vec<StepId>;
}

impl Marks for Cause {
    fn with_steps(sentence: String, steps: Vec<StepId>) -> Self {
        Self::new(sentence, numbers(steps))
    }

    fn marked(&self) -> Vec<StepId> {
        self.steps.iter().copied().map(StepId::new).collect()
    }
}

/// The plain numbers of steps, for the constructors of [`Cause`].
pub(super) fn numbers(steps: Vec<StepId>) -> Vec<usize> {
    steps.into_iter().map(StepId::get).collect()
}
