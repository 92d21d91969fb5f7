//! Groups the pages under Learn: the path, lessons, challenges, exercises and incidents.

pub mod challenge;
pub mod challenges;
pub mod exercises;
pub mod incidents;
pub mod lesson;
pub mod lessons;
pub mod outline;
pub mod path;
pub mod subject;
