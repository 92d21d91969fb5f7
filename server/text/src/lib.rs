//! Decodes users' text files, and shapes text for messages.

#[cfg(feature = "decode")]
mod decode;
mod lines;

#[cfg(feature = "decode")]
pub use decode::{EncodingError, decode, decode_lossy, decode_stream};
pub use lines::normalize;
