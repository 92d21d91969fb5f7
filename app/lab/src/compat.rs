//! Keeps the released types that newer ones have replaced. Only other crates' `compat` modules use them.

#[deprecated(note = "use `lab::shop`")]
pub mod system;
