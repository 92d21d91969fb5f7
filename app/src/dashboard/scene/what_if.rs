//! Shows a scene's What if tab. The style is `style/pages/scene-what-if.css`.

pub(crate) mod list;
pub(crate) mod stage;
mod state;

pub use self::state::{IDEA_KEY, WhatIf};
