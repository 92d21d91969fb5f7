//! Defines the string type for names and statements, which is cheap to clone.

/// A name or a statement that events repeat. Up to 23 bytes are stored inline and longer ones are shared, so a clone
/// does not allocate. Sentences are plain strings.
pub type Text = smol_str::SmolStr;
