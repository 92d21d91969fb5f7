//! Groups the pages under Learn: the path, lessons, challenges, exercises and incidents.

pub(crate) mod challenge;
pub mod challenges;
pub(crate) mod earlier_work;
pub(crate) mod exercises;
pub(crate) mod incidents;
pub mod lesson;
pub mod lessons;
pub mod outline;
pub mod path;
pub(crate) mod subject;
