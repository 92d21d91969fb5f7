//! Turns source text into escaped HTML with a class for each kind of token.

use leptos::prelude::*;

use super::lexer::{Kind, SQL, Syntax};

/// Renders SQL in colour, with its text unchanged.
pub fn view(sql: &str) -> AnyView {
    view_in(&SQL, sql)
}

/// Renders code of any language in colour, with its text unchanged.
pub fn view_in(syntax: &Syntax, text: &str) -> AnyView {
    let html = coloured(syntax, text, |_| "\n".to_owned());
    view! { <span inner_html=html></span> }.into_any()
}

/// The HTML of a script, with one element for each line. `marked` gives one line, counted from 1, a further class.
pub fn html(text: &str, marked: Option<(usize, &'static str)>) -> String {
    let open = |line: usize| match marked {
        Some((at, class)) if at == line => format!("<div class='sql-line {class}' data-line='{line}'>"),
        _ => "<div class='sql-line'>".to_owned(),
    };
    let lines = coloured(&SQL, text, |line| format!("</div>{}", open(line)));
    format!("{}{lines}</div>", open(1))
}

/// `line_break` gives the HTML before each line but the first, from that line's number.
fn coloured(syntax: &Syntax, text: &str, line_break: impl Fn(usize) -> String) -> String {
    let (mut line, mut html) = (1, String::new());
    for (kind, token) in syntax.tokens(text) {
        for (index, part) in token.split('\n').enumerate() {
            if index > 0 {
                line += 1;
                html += &line_break(line);
            }
            let part = html_escape::encode_text(part);
            match class(kind) {
                Some(class) => html += &format!("<span class='{class}'>{part}</span>"),
                None => html += &part,
            }
        }
    }
    html
}

fn class(kind: Kind) -> Option<&'static str> {
    match kind {
        Kind::Comment => Some("sql-comment"),
        Kind::Section => Some("sql-section"),
        Kind::Value => Some("sql-value"),
        Kind::Variable => Some("sql-variable"),
        Kind::Keyword => Some("sql-keyword"),
        Kind::Name | Kind::Other => None,
    }
}
