//! Names the characters that phones, word processors, chats and terminals put into pasted code.

/// Returns an error message if `rest` starts with a curly quote, a long dash, a Markdown fence or a colour code.
/// The caller must know that this place is outside strings and comments.
pub fn paste_mistake(rest: &str) -> Option<String> {
    let first = rest.chars().next()?;
    Some(match first {
        '‘' | '’' | '‚' => {
            format!("{first} is a curly quote; code has no typographic quotes, so write '")
        }
        '“' | '”' | '„' => {
            format!("{first} is a curly quote; code has no typographic quotes, so write \"")
        }
        '–' | '—' | '−' => {
            format!("{first} is a long dash; write - for a minus, or -- for a comment in SQL")
        }
        '`' if rest.starts_with("```") => {
            "``` is a Markdown fence; keep only the lines between the fences".into()
        }
        '\u{1b}' => "this is a terminal's colour code; copy the text without colours".into(),
        _ => return None,
    })
}
