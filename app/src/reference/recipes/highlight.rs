//! Colours the comments, strings and keywords of a recipe's files, and leaves their text unchanged.

use leptos::prelude::*;

use crate::platform::reactive::Each;

/// The language of a file.
#[derive(Debug, Clone, Copy)]
pub(super) enum Language {
    Sql,
    TypeScript,
    Python,
    Java,
    Go,
}

/// The opening delimiter of a comment or a string, its closing delimiter, and its class.
type Delimited = (&'static str, &'static str, &'static str);

const COMMENT: &str = "sql-comment";
const STRING: &str = "sql-value";
const KEYWORD: &str = "sql-keyword";

impl Language {
    /// Returns the language's delimiters, longer openings first.
    fn delimited(self) -> &'static [Delimited] {
        match self {
            Self::Sql => &[("--", "\n", COMMENT), ("'", "'", STRING)],
            Self::TypeScript => {
                &[("//", "\n", COMMENT), ("/*", "*/", COMMENT), ("'", "'", STRING), ("`", "`", STRING)]
            }
            Self::Python => &[("#", "\n", COMMENT), ("\"\"\"", "\"\"\"", STRING), ("\"", "\"", STRING)],
            Self::Java => &[
                ("//", "\n", COMMENT),
                ("/*", "*/", COMMENT),
                ("\"\"\"", "\"\"\"", STRING),
                ("\"", "\"", STRING),
            ],
            Self::Go => &[("//", "\n", COMMENT), ("\"", "\"", STRING), ("`", "`", STRING)],
        }
    }

    fn keywords(self) -> &'static str {
        match self {
            Self::Sql => {
                "and,as,begin,by,check,commit,conflict,create,default,delete,do,exists,for,from,in,index,insert,into,is,\
                limit,locked,materialized,no,not,nothing,null,on,order,primary,references,returning,select,set,skip,\
                table,update,using,values,where,with"
            }
            Self::TypeScript => {
                "async,await,catch,const,export,finally,for,from,function,if,import,let,new,of,return,throw,try,type"
            }
            Self::Python => {
                "and,class,def,else,finally,for,from,if,import,in,is,not,or,raise,return,try,while,with"
            }
            Self::Java => {
                "catch,class,else,enum,final,finally,for,if,implements,import,interface,new,package,private,public,\
                record,return,static,throw,throws,try,var,void,while"
            }
            Self::Go => {
                "case,const,defer,else,for,func,if,import,map,package,range,return,select,struct,switch,type,var"
            }
        }
    }
}

/// The text with its tokens in elements.
pub(super) fn highlighted(text: &'static str, language: Language) -> Vec<AnyView> {
    let piece = |(class, piece): (&'static str, &'static str)| match class {
        "" => piece.into_any(),
        _ => view! { <span class=class>{piece}</span> }.into_any(),
    };
    pieces(text, language).into_iter().map(piece).each()
}

/// The text in pieces, each with its class. Plain text has an empty class.
fn pieces(text: &str, language: Language) -> Vec<(&'static str, &str)> {
    let (mut pieces, mut plain_from, mut at) = (Vec::new(), 0, 0);
    while at < text.len() {
        let (class, length) = token(&text[at..], language);
        if !class.is_empty() {
            pieces.extend([("", &text[plain_from..at]), (class, &text[at..at + length])]);
            plain_from = at + length;
        }
        at += length;
    }
    pieces.push(("", &text[plain_from..]));
    pieces.retain(|(_, piece)| !piece.is_empty());
    pieces
}

/// The class and the length in bytes of the token that `rest` starts with.
fn token(rest: &str, language: Language) -> (&'static str, usize) {
    if let Some((open, close, class)) = language.delimited().iter().find(|(open, ..)| rest.starts_with(open))
    {
        let end = rest[open.len()..].find(close);
        return (class, end.map_or(rest.len(), |end| open.len() + end + close.len()));
    }
    let word = rest.find(|letter: char| !letter.is_alphanumeric() && letter != '_').unwrap_or(rest.len());
    if word == 0 {
        return ("", rest.chars().next().map_or(1, char::len_utf8));
    }
    let is_keyword = language.keywords().split(',').any(|keyword| keyword == &rest[..word]);
    (if is_keyword { KEYWORD } else { "" }, word)
}
