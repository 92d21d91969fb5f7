//! The names of scratch databases, their logins and their folders.
//!
//! A name ends with a checksum. So a sweep can tell it from a name that a person chose, and from one of a release that
//! does not show whether its database is in use.

pub(super) const PREFIX: &str = "interleave_sql_";
const RANDOM_DIGITS: usize = 10;
/// What one sweep removes at most.
pub(crate) const SWEPT_MAX: usize = 8;

/// A new name of 31 characters; MySQL's limit for a user is 32.
pub(super) fn new() -> String {
    sign(&secret()[..RANDOM_DIGITS])
}

/// Whether [`new`] made this name. Such a name needs no quotes in SQL.
pub(super) fn is_ours(name: &str) -> bool {
    let random = name.strip_prefix(PREFIX).and_then(|digits| digits.get(..RANDOM_DIGITS));
    random.is_some_and(|random| random.bytes().all(|byte| byte.is_ascii_hexdigit()) && sign(random) == name)
}

/// 32 random hexadecimal digits.
pub(super) fn secret() -> String {
    uuid::Uuid::new_v4().simple().to_string()
}

/// The checksum is 24 bits of FNV-1a. Later releases must compute the same.
fn sign(random: &str) -> String {
    let hash =
        random.bytes().fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    format!("{PREFIX}{random}{:06x}", hash >> 8)
}
