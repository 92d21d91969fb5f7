//! Holds the texts of the controls that step through a scene's sentences.

use super::texts;

texts! {
    SENTENCES = "The scene so far";
    BACK = "Back";
    NEXT = "Next";
}
