//! Keeps the first release's texts for JSON of the wrong type. No page uses them.

pub const OBJECT: &str = "an object";
pub const LIST: &str = "a list";
pub const TEXT: &str = "a text";
pub const WHOLE_NUMBER: &str = "a whole number";
pub const YES_OR_NO: &str = "a yes or no";
pub const NUMBER: &str = "a number";
pub const VARIANT: &str = "a name";

pub fn missing(wanted: &str) -> String {
    format!("there is no {wanted} where one should be")
}
