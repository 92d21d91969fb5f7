//! Defines the string type for names and statements, which is cheap to clone.

/// A name or a statement, which events repeat: whoever, whichever row or message. Up to 23 bytes lie where they are used, and
/// longer ones are shared, so that a copy asks for no memory. Sentences are plain strings.
pub type Text = smol_str::SmolStr;
