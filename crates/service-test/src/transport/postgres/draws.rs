//! Recognises a statement that only calls `nextval` on a sequence.

use crate::step::tokens::{self, Token, tokenize};

/// The sequence of `select nextval('name')`, without its schema.
pub(crate) fn sequence_of(sql: &str) -> Option<String> {
    let all = tokenize(sql)?;
    let [select, nextval, Token::LParen, Token::SingleQuotedString(name), cast @ .., Token::RParen] =
        &all[..]
    else {
        return None;
    };
    let is = |token: &Token, word: &str| tokens::name(token) == Some(word);
    let is_plain = cast.is_empty() || matches!(cast, [Token::DoubleColon, class] if is(class, "regclass"));
    (is(select, "select") && is(nextval, "nextval") && is_plain)
        .then(|| tokens::name(tokenize(name)?.last()?).map(str::to_owned))?
}

#[cfg(test)]
mod tests {
    use super::sequence_of;

    #[test]
    fn only_a_bare_draw_is_recognised() {
        for (sql, sequence) in [
            ("select nextval('orders_seq')", Some("orders_seq")),
            ("/* id */ SELECT NEXTVAL ('shop.Orders_SEQ'::regclass)", Some("orders_seq")),
            ("select nextval('\"Orders\"')", Some("Orders")),
            ("select nextval('orders_seq') from stock for update", None),
            ("select nextval('orders_seq'), charge()", None),
            ("select setval('orders_seq')", None),
        ] {
            assert_eq!(sequence_of(sql).as_deref(), sequence, "{sql}");
        }
    }
}
