//! Finds long, random-looking tokens in a text, and remembers those that processes have sent to `{{outside}}`.
//!
//! A token is judged by its *pieces*, the runs of letters and digits between its dashes and similar signs. So
//! `charge-<uuid>` and `<uuid>` are recognized as having the same random part.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::{Bound, Range};
use std::sync::LazyLock;

use percent_encoding::percent_decode_str;
use regex::Regex;

use crate::limits::{SECRETS_LEARNED_MAX, TEXT_CHARACTERS_MAX};

/// The length from which a token may be a key, and from which letters of one case are no longer taken for a word.
const TOKEN_BYTES_MIN: usize = 16;
/// How many bytes of a token must be in pieces that are neither words nor numbers.
const RANDOM_BYTES_MIN: usize = 12;
/// The most digits in a name such as `OrderPlacedV2`.
const NAME_DIGITS_MAX: usize = 2;

/// The first group matches Base64 in both alphabets, also with `+` and `/` escaped for a URL or for JSON. The other
/// alternatives skip the remaining escapes, so that their letters do not join the next token.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"((?:[0-9A-Za-z_+/-]|%2[BbFf]|\\/)+)|%[0-9A-Fa-f]{2}|\\[nrt]").expect("the tests compile it")
});

/// The byte ranges of the tokens that are long enough to be a key. A path is split into its segments.
pub(crate) fn long_tokens(text: &str) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    for token in TOKEN.captures_iter(text).filter_map(|groups| groups.get(1)) {
        let is_path = token.as_str().starts_with('/') || text[..token.start()].ends_with(['.', ':']);
        let mut start = token.start();
        for segment in token.as_str().split(|letter| is_path && letter == '/') {
            let length = segment.trim_end_matches('\\').len();
            if length >= TOKEN_BYTES_MIN {
                spans.push(start..start + length);
            }
            start += segment.len() + 1;
        }
    }
    spans
}

/// Undoes the escapes of a URL and of JSON that a token may contain.
pub(crate) fn unescaped(token: &str) -> String {
    percent_decode_str(token).decode_utf8_lossy().replace(r"\/", "/")
}

/// The pieces of `text` that are neither words nor numbers. A long one is cut to what a report can show.
pub(crate) fn random_pieces(text: &str) -> Vec<String> {
    let text = unescaped(text);
    let pieces = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    let random = pieces.filter(|piece| !is_word_or_number(piece));
    random.map(|piece| piece[..piece.len().min(TEXT_CHARACTERS_MAX)].to_owned()).collect()
}

/// Whether those random pieces of `token` for which `counts` is true are together long enough to be a key.
pub(crate) fn is_random(token: &str, counts: impl Fn(&str) -> bool) -> bool {
    let counted = random_pieces(token).into_iter().filter(|piece| counts(piece));
    token.len() >= TOKEN_BYTES_MIN && counted.map(|piece| piece.len()).sum::<usize>() >= RANDOM_BYTES_MIN
}

fn is_word_or_number(piece: &str) -> bool {
    let digits = piece.bytes().filter(u8::is_ascii_digit).count();
    let capitals = piece.bytes().filter(u8::is_ascii_uppercase).count();
    let is_word = digits == 0 && (capitals <= 1 || capitals == piece.len()) && piece.len() < TOKEN_BYTES_MIN;
    // Half of all random letters are capitals, but only the first of each word in `shippingAddressLine2`.
    let is_camel_case = capitals > 0 && digits <= NAME_DIGITS_MAX && 3 * (capitals + digits) < piece.len();
    digits == piece.len() || is_word || is_camel_case
}

/// The random pieces of the tokens that processes have sent to `{{outside}}`, in the setup or in any run.
#[derive(Debug, Default)]
pub(crate) struct SentTokens(RefCell<BTreeSet<String>>);

impl SentTokens {
    pub(crate) fn add_from(&self, text: &str) {
        let mut pieces = self.0.borrow_mut();
        for token in long_tokens(text).into_iter().map(|span| &text[span]) {
            if pieces.len() < SECRETS_LEARNED_MAX && is_random(token, |_| true) {
                pieces.extend(random_pieces(token));
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    /// Whether a piece that was sent begins with `start`. A message may have cut off the rest.
    pub(crate) fn has_piece(&self, start: &str) -> bool {
        let pieces = self.0.borrow();
        let next = pieces.range::<str, _>((Bound::Included(start), Bound::Unbounded)).next();
        next.is_some_and(|piece| piece.starts_with(start))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn random_tokens(text: &str) -> Vec<&str> {
        let tokens = long_tokens(text).into_iter().map(|span| &text[span]);
        tokens.filter(|token| is_random(token, |_| true)).collect()
    }

    #[test]
    fn a_key_is_found_whole_in_a_path_a_query_or_a_body() {
        for (before, key, after) in [
            ("/v1/bot17:", "madeUP-x7Kq_9ZpL2mW4vB8", "/sendMessage"),
            ("/a?appid=", "0a1b2c3d4e5f60718293a4b5c6d7e8f9", "&units=metric"),
            ("sig=", "madeUPx7%2FKq9ZpL%2b2mW4vB8", "%3D&page=2"),
            (r#"{"k": ""#, r"madeUPx7\/Kq9ZpL+2mW4/vB8", r#"=="}"#),
            (r#"{"url": "https://a.example/hooks/"#, "3f2a9c1e-77b0-4d5e-9a41-0c6de2b81f53", r#"/send"}"#),
            (r"key:\n", "MADEUPQWRTZXKJHG", "%20end"),
            ("", "qzkxmadeupwvjrtp", ""),
        ] {
            assert_eq!(random_tokens(&format!("{before}{key}{after}")), [key]);
        }
    }

    #[test]
    fn names_numbers_and_times_are_not_random() {
        let text = "/v1/payment_intents/confirmation?at=2027-01-08T21:21:06.123456Z shippingAddressLine2 \
            com.example.OrderPlacedEventV2 ORDER_WAS_CANCELLED ORD-2027-000123-1 1799443266123456789 \
            application/x-www-form-urlencoded Your+order+has+shipped";
        assert_eq!(random_tokens(text), [""; 0]);
    }
}
