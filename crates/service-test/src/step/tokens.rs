//! Splits SQL into tokens whose names are spelled as the catalog has them.

use sqlparser::dialect::PostgreSqlDialect;
pub(crate) use sqlparser::tokenizer::Token;
use sqlparser::tokenizer::Tokenizer;

/// The length to which PostgreSQL truncates identifiers.
const NAME_BYTES_MAX: usize = 63;

/// The tokens without white space and comments. None if a quote is not closed, or a name has Unicode escapes.
pub(crate) fn tokenize(sql: &str) -> Option<Vec<Token>> {
    let tokens = as_written(sql)?;
    let is_escape = |pair: &[Token]| word(&pair[0]) == "u" && pair[1] == Token::Ampersand;
    (!tokens.windows(2).any(is_escape)).then(|| normalized(tokens))
}

/// All tokens, with white space and comments. None if a quote is not closed.
pub(crate) fn as_written(sql: &str) -> Option<Vec<Token>> {
    Tokenizer::new(&PostgreSqlDialect {}, sql).tokenize().ok()
}

/// Drops white space and comments, and folds and truncates names as PostgreSQL does.
pub(crate) fn normalized(mut tokens: Vec<Token>) -> Vec<Token> {
    tokens.retain(|token| !matches!(token, Token::Whitespace(_) | Token::EOF));
    for token in &mut tokens {
        if let Token::Word(word) = token {
            if word.quote_style.is_none() {
                word.value.make_ascii_lowercase();
            }
            word.value.truncate(word.value.floor_char_boundary(NAME_BYTES_MAX));
        }
    }
    tokens
}

/// The identifiers and keywords of a statement, and its string literals with their quotes.
pub(crate) fn words(sql: &str) -> impl Iterator<Item = String> {
    tokenize(sql).into_iter().flatten().filter_map(|token| match token {
        Token::Word(word) => Some(word.value),
        Token::SingleQuotedString(text) => Some(format!("'{text}'")),
        _ => None,
    })
}

/// The values of a statement's string literals, including those in dollar-quoted code such as a DO block.
pub(crate) fn literals(sql: &str) -> Vec<String> {
    let mut literals = Vec::new();
    for token in tokenize(sql).unwrap_or_default() {
        if let Token::DollarQuotedString(code) = &token {
            let inner = tokenize(&code.value).unwrap_or_default();
            literals.extend(inner.iter().filter_map(string).map(str::to_owned));
        }
        if let Some(text) = string(&token) {
            literals.push(text.to_owned());
        }
    }
    literals
}

/// Whether a statement asks the server for the present time.
pub(crate) fn names_the_clock(sql: &str) -> bool {
    const CLOCKS: [&str; 9] = [
        "now",
        "'now'",
        "age",
        "current_timestamp",
        "current_date",
        "localtimestamp",
        "clock_timestamp",
        "statement_timestamp",
        "transaction_timestamp",
    ];
    words(sql).any(|word| CLOCKS.contains(&word.to_lowercase().as_str()))
}

/// The text of a keyword or an unquoted name; empty for any other token.
pub(crate) fn word(token: &Token) -> &str {
    match token {
        Token::Word(word) if word.quote_style.is_none() => &word.value,
        _ => "",
    }
}

pub(crate) fn word_at(tokens: &[Token], index: usize) -> &str {
    tokens.get(index).map_or("", word)
}

pub(crate) fn name(token: &Token) -> Option<&str> {
    match token {
        Token::Word(word) => Some(&word.value),
        _ => None,
    }
}

pub(crate) fn string(token: &Token) -> Option<&str> {
    match token {
        Token::SingleQuotedString(text) | Token::EscapedStringLiteral(text) => Some(text),
        Token::DollarQuotedString(text) => Some(&text.value),
        _ => None,
    }
}

/// The index of the first occurrence of this sequence of keywords.
pub(crate) fn position(tokens: &[Token], words: &[&str]) -> Option<usize> {
    tokens.windows(words.len()).position(|window| window.iter().map(word).eq(words.iter().copied()))
}

pub(crate) fn has(tokens: &[Token], words: &[&str]) -> bool {
    position(tokens, words).is_some()
}

/// The arguments in the parentheses that the tokens start with.
pub(crate) fn arguments(tokens: &[Token]) -> Vec<&[Token]> {
    let mut arguments = Vec::new();
    let mut depth = 0_usize;
    let mut start = 1;
    for (index, token) in tokens.iter().enumerate() {
        if depth == 1 && matches!(token, Token::Comma | Token::RParen) {
            arguments.extend(tokens.get(start..index).filter(|argument| !argument.is_empty()));
            start = index + 1;
        }
        match token {
            Token::LParen | Token::LBracket => depth += 1,
            Token::RParen | Token::RBracket => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth == 0 {
            break;
        }
    }
    arguments
}

/// Splits a function body into statements. A header such as `if … then` counts as a statement.
pub(crate) fn body_statements(tokens: &[Token]) -> Vec<&[Token]> {
    const HEADS: [&str; 8] = ["if", "elsif", "elseif", "when", "case", "for", "foreach", "while"];
    const ALONE: [&str; 6] = ["begin", "atomic", "declare", "else", "loop", "exception"];
    let mut statements = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    for (index, token) in tokens.iter().enumerate() {
        match token {
            Token::LParen => depth += 1,
            Token::RParen => depth = depth.saturating_sub(1),
            _ => {}
        }
        let first = word(&tokens[start]);
        let ends_head = depth == 0 && HEADS.contains(&first) && matches!(word(token), "then" | "loop");
        let ends_label = tokens[start] == Token::ShiftLeft && *token == Token::ShiftRight;
        let is_alone = index == start && ALONE.contains(&first);
        if *token == Token::SemiColon {
            statements.push(&tokens[start..index]);
            start = index + 1;
        } else if ends_head || ends_label || is_alone {
            statements.push(&tokens[start..=index]);
            start = index + 1;
        }
    }
    statements.push(&tokens[start..]);
    statements.retain(|statement| !statement.is_empty());
    statements
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn literals_are_unescaped_and_never_come_from_comments() {
        assert_eq!(literals("select 'O''Neil-1', E'a\\tb' /* 'ORD-1' */ -- 'ORD-2'"), ["O'Neil-1", "a\tb"]);
        assert!(literals("do $$ begin perform 'ORD-3'; end $$").contains(&"ORD-3".to_owned()));
    }
}
