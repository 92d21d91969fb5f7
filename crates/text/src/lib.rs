//! Reads and decodes users' text files, and shapes text for messages.

pub mod dotenv;
#[cfg(feature = "file")]
pub mod file;

mod clip;
#[cfg(feature = "decode")]
mod decode;
mod lines;
mod plural;
mod sanitize;

pub use clip::{clip, clip_middle, clip_to};
#[cfg(feature = "decode")]
pub use decode::{EncodingError, decode, decode_lossy, decode_stream};
pub use lines::{normalize, one_line, split_line};
pub use plural::{counted, counted_as};
pub use sanitize::sanitize;
