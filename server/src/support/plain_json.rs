//! Turns JSON with comments and trailing commas into plain JSON.

use jsonc_parser::tokens::Token;
use jsonc_parser::{Scanner, ScannerOptions};

/// Replaces comments and trailing commas with spaces, so that the JSON parser's errors keep their line and column.
pub(crate) fn plain_json(text: &str) -> String {
    let mut plain = text.as_bytes().to_vec();
    let mut scanner = Scanner::new(text, &ScannerOptions::default());
    let (mut comma, mut is_after_value) = (None, false);
    // A syntax error ends the scan. The JSON parser reports it.
    while let Ok(Some(token)) = scanner.scan() {
        let start = scanner.token_start();
        if matches!(token, Token::CommentLine(_) | Token::CommentBlock(_)) {
            plain[start..scanner.token_end()]
                .iter_mut()
                .filter(|byte| **byte != b'\n')
                .for_each(|byte| *byte = b' ');
            continue;
        }
        if let (Token::CloseBrace | Token::CloseBracket, Some(at)) = (&token, comma) {
            plain[at] = b' ';
        }
        comma = (token == Token::Comma && is_after_value).then_some(start);
        is_after_value =
            !matches!(token, Token::Comma | Token::Colon | Token::OpenBrace | Token::OpenBracket);
    }
    String::from_utf8_lossy(&plain).into_owned()
}
