//! Texts for the description of a strategy.

/// The heading.
pub const TITLE: &str = "About this strategy";
/// The label of the idea.
pub const IDEA: &str = "How it works";
/// The label of the cost.
pub const COSTS: &str = "Cost";
/// The label of the failure modes.
pub const FAILS: &str = "How it can still fail";
/// Precedes the path of the source file.
pub const SOURCE: &str = "Source code: ";
/// Stands for the address of a playground example.
pub const EXAMPLE: &str = "the example in the SQL playground";
