//! Shows a scene's What if tab. The style is `style/pages/scene-what-if.css`.

pub mod list;
pub mod stage;
mod state;

pub use self::state::{IDEA_KEY, WhatIf};
