//! Splits source text into tokens, for colours and labels.
//!
//! It accepts any text, also one that is half typed. The server's parser decides what a script means.

/// The kind of a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Comment,
    /// A comment that starts a section of a script, such as `-- @setup`.
    Section,
    /// A string or a number.
    Value,
    /// A script's variable, or a command of psql.
    Variable,
    Keyword,
    /// Any other word, or a quoted name.
    Name,
    /// One character that starts no other token, or SQL's `::`.
    Other,
}

/// The opening and the closing delimiter of a token, and its kind. A token that a line end closes leaves that out.
pub(crate) type Delimited = (&'static str, &'static str, Kind);

/// The tokens of a language.
#[derive(Debug)]
pub(crate) struct Syntax {
    /// Longer openings come first.
    pub delimited: &'static [Delimited],
    /// The keywords, with commas between them.
    pub keywords: &'static str,
    /// Whether keywords ignore case, and scripts' sections and variables are tokens.
    pub is_sql: bool,
}

pub(crate) const SQL: Syntax = Syntax {
    delimited: &[
        ("--", "\n", Kind::Comment),
        ("/*", "*/", Kind::Comment),
        ("'", "'", Kind::Value),
        ("\"", "\"", Kind::Name),
        ("`", "`", Kind::Name),
    ],
    keywords: "all,alter,and,as,asc,begin,between,by,case,check,commit,committed,conflict,constraint,create,default,\
        delete,desc,distinct,do,drop,duplicate,else,end,exclude,exists,false,for,foreign,from,group,having,ignore,\
        immediate,in,index,insert,into,is,isolation,join,key,left,level,like,limit,lock,locked,materialized,no,not,\
        nothing,nowait,null,on,or,order,permutation,primary,read,references,repeatable,returning,rollback,savepoint,\
        select,serializable,session,set,setup,share,skip,start,step,table,teardown,then,transaction,trigger,true,union,\
        unique,update,using,values,view,when,where,with",
    is_sql: true,
};

impl Syntax {
    /// The tokens of a text. Together they are that text.
    pub(crate) fn tokens<'a>(&self, text: &'a str) -> impl Iterator<Item = (Kind, &'a str)> {
        let mut at = 0;
        std::iter::from_fn(move || {
            let (kind, token) = self.token_at(text, at)?;
            at += token.len();
            Some((kind, token))
        })
    }

    /// The token that starts at a byte offset, unless the text ends there.
    pub(crate) fn token_at<'a>(&self, text: &'a str, at: usize) -> Option<(Kind, &'a str)> {
        let rest = &text[at..];
        let first = rest.chars().next()?;
        let starts_line = at == 0 || text[..at].ends_with('\n');
        let is_section = || rest[2..].trim_start_matches([' ', '\t']).starts_with('@');
        let (kind, length) = match first {
            '-' if self.is_sql && rest.starts_with("--") && is_section() => {
                (Kind::Section, end(rest, 0, "\n"))
            }
            '#' if self.is_sql && starts_line => (Kind::Comment, end(rest, 0, "\n")),
            ':' if self.is_sql && rest.starts_with("::") => (Kind::Other, 2),
            ':' | '\\' if self.is_sql && word_end(rest, 1) > 1 => (Kind::Variable, word_end(rest, 1)),
            '0'..='9' => (Kind::Value, word_end(rest, 0)),
            _ if is_of_word(first) => {
                let word = &rest[..word_end(rest, 0)];
                (if self.is_keyword(word) { Kind::Keyword } else { Kind::Name }, word.len())
            }
            _ => match self.delimited.iter().find(|(open, ..)| rest.starts_with(open)) {
                Some((open, close, kind)) => (*kind, end(rest, open.len(), close)),
                None => (Kind::Other, first.len_utf8()),
            },
        };
        Some((kind, &rest[..length]))
    }

    fn is_keyword(&self, word: &str) -> bool {
        let mut keywords = self.keywords.split(',');
        keywords.any(|keyword| if self.is_sql { keyword.eq_ignore_ascii_case(word) } else { keyword == word })
    }
}

/// The end of a token that `close` ends, searched from an offset. An unclosed token takes the whole text.
fn end(text: &str, from: usize, close: &str) -> usize {
    let included = if close == "\n" { 0 } else { close.len() };
    text[from..].find(close).map_or(text.len(), |at| from + at + included)
}

fn word_end(text: &str, from: usize) -> usize {
    text[from..].find(|letter| !is_of_word(letter)).map_or(text.len(), |end| from + end)
}

fn is_of_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sql_is_split_without_loss() {
        let text = "-- @setup\nSELECT \"é\"::int, :n, 'a--b' /* c */ 'open";
        let tokens = Vec::from_iter(SQL.tokens(text));
        assert_eq!(String::from_iter(tokens.iter().map(|(_, token)| *token)), text);
        assert_eq!(
            Vec::from_iter(tokens.into_iter().filter(|(kind, _)| *kind != Kind::Other)),
            [
                (Kind::Section, "-- @setup"),
                (Kind::Keyword, "SELECT"),
                (Kind::Name, "\"é\""),
                (Kind::Name, "int"),
                (Kind::Variable, ":n"),
                (Kind::Value, "'a--b'"),
                (Kind::Comment, "/* c */"),
                (Kind::Value, "'open"),
            ]
        );
    }
}
