//! Keeps the JSON functions of the first release. The page itself calls `serde_json`.

use serde::de::DeserializeOwned;
use serde_json::{Error, Value};

pub fn read<T: DeserializeOwned>(text: &str) -> Result<T, Error> {
    serde_json::from_str(text)
}

pub fn typed<T: DeserializeOwned>(json: &Value) -> Result<T, Error> {
    T::deserialize(json)
}
