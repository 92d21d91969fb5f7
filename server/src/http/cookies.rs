//! Reads and sets cookies.

use axum::http::{HeaderMap, HeaderValue, header};

/// The lifetime of a cookie, in seconds: a day of classes.
const MAX_AGE_S: u64 = 86_400;

/// Returns the first cookie with this name.
pub(crate) fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let lines = headers.get_all(header::COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut pairs = lines.flat_map(|line| line.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find_map(|(found, value)| (found == name).then_some(value))
}

/// Sets a cookie for a path. Scripts cannot read it, and other sites' pages cannot send it.
pub(crate) fn set(headers: &mut HeaderMap, name: &str, value: &str, path: &str) {
    let cookie = format!("{name}={value}; Path={path}; Max-Age={MAX_AGE_S}; HttpOnly; SameSite=Lax");
    if let Ok(value) = HeaderValue::from_str(&cookie) {
        headers.append(header::SET_COOKIE, value);
    }
}

/// Marks a response's cookies as `Secure`, so that browsers send them only over TLS.
pub(crate) fn secure(headers: &mut HeaderMap) {
    for (_, cookie) in headers.iter_mut().filter(|(name, _)| *name == header::SET_COOKIE) {
        if let Ok(secured) = HeaderValue::from_bytes(&[cookie.as_bytes(), b"; Secure"].concat()) {
            *cookie = secured;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cookies_are_found_by_exact_name() {
        let mut headers = HeaderMap::new();
        for line in ["ab=1; b=2", "a=3;c=4"] {
            headers.append(header::COOKIE, HeaderValue::from_static(line));
        }
        assert_eq!(
            ["a", "b", "c", "d"].map(|name| cookie(&headers, name)),
            [Some("3"), Some("2"), Some("4"), None]
        );
    }
}
