//! Turns SQL into escaped HTML with a class for each kind of token.
//!
//! It only colours text, including text that is half typed. The server's parser decides what a script means.

use leptos::prelude::*;

const KEYWORDS: &str = "all,alter,and,as,asc,begin,between,by,case,check,commit,committed,conflict,constraint,create,\
    default,delete,desc,distinct,do,drop,duplicate,else,end,exclude,exists,false,for,foreign,from,group,having,ignore,\
    immediate,in,index,insert,into,is,isolation,join,key,left,level,like,limit,lock,locked,no,not,nothing,nowait,null,on,\
    or,order,permutation,primary,read,references,repeatable,returning,rollback,savepoint,select,serializable,session,set,\
    setup,share,skip,start,step,table,teardown,then,transaction,trigger,true,union,unique,update,using,values,view,when,\
    where,with";

/// Renders SQL in colour, with its text unchanged.
pub fn view(sql: &str) -> AnyView {
    let html = coloured(sql, |_| "\n".to_owned());
    view! { <span inner_html=html></span> }.into_any()
}

/// The HTML of a script, with one element for each line. `marked` gives one line, counted from 1, a further class.
pub fn html(text: &str, marked: Option<(usize, &'static str)>) -> String {
    let open = |line: usize| match marked {
        Some((at, class)) if at == line => format!("<div class='sql-line {class}' data-line='{line}'>"),
        _ => "<div class='sql-line'>".to_owned(),
    };
    let lines = coloured(text, |line| format!("</div>{}", open(line)));
    format!("{}{lines}</div>", open(1))
}

/// `line_break` gives the HTML before each line but the first, from that line's number.
fn coloured(text: &str, line_break: impl Fn(usize) -> String) -> String {
    let (mut line, mut rest, mut html) = (1, text, String::new());
    while let Some(first) = rest.chars().next() {
        let starts_line = rest.len() == text.len() || text[..text.len() - rest.len()].ends_with('\n');
        let (class, length) = token(rest, first, starts_line);
        for (index, part) in rest[..length].split('\n').enumerate() {
            if index > 0 {
                line += 1;
                html += &line_break(line);
            }
            let part = part.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
            html += &if class.is_empty() { part } else { format!("<span class='sql-{class}'>{part}</span>") };
        }
        rest = &rest[length..];
    }
    html
}

/// The class and the length in bytes of the token that `rest` starts with.
pub fn token(rest: &str, first: char, starts_line: bool) -> (&'static str, usize) {
    let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let word_end =
        |from: usize| rest[from..].find(|letter| !is_word(letter)).map_or(rest.len(), |end| from + end);
    let after =
        |from: usize, end: &str| rest[from..].find(end).map_or(rest.len(), |at| from + at + end.len());
    let line_end = || rest.find('\n').unwrap_or(rest.len());
    match first {
        '-' if rest.starts_with("--") => {
            let is_section = rest[2..].trim_start_matches([' ', '\t']).starts_with('@');
            (if is_section { "section" } else { "comment" }, line_end())
        }
        '#' if starts_line => ("comment", line_end()),
        '/' if rest.starts_with("/*") => ("comment", after(2, "*/")),
        '\'' => ("value", after(1, "'")),
        '"' => ("", after(1, "\"")),
        ':' if rest.starts_with("::") => ("", 2),
        ':' | '\\' if word_end(1) > 1 => ("variable", word_end(1)),
        '0'..='9' => ("value", word_end(0)),
        _ if is_word(first) => {
            let word = &rest[..word_end(0)];
            let is_keyword = KEYWORDS.split(',').any(|keyword| keyword.eq_ignore_ascii_case(word));
            (if is_keyword { "keyword" } else { "" }, word.len())
        }
        _ => ("", first.len_utf8()),
    }
}
