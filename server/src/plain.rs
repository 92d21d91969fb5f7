//! The look of the pages around the lab: its door, the room, the talk. They are plain documents: hardly a script, and a few
//! lines of style of their own, because strangers get no files.

use std::fmt::Write;
use std::hash::{DefaultHasher, Hash, Hasher};

use axum::response::Html;
use leptos::nonce::Nonce;

/// How the paragraph begins in which a page counts something.
pub const COUNT: &str = "<p class=\"count\" role=\"status\">";
/// For so long a page that is being left is not loaded anew, which would end the way to the next; in milliseconds.
const LEAVING_MS: u32 = 10_000;

/// A whole page. `body` is HTML; with `refresh_s` the browser looks every so many seconds whether it has changed.
pub fn page(nonce: &Nonce, title: &str, refresh_s: Option<u32>, body: &str) -> Html<String> {
    let refresh = refresh_s.map_or_else(String::new, |seconds| looks_again(nonce, seconds, body));
    let title = escaped(title);
    Html(format!(
        "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><title>{title} \u{b7} Interleave</title>\
         <meta name=\"viewport\" content=\"width=device-width\"><link rel=\"icon\" href=\"/favicon.svg\">{refresh}<style nonce=\"{nonce}\">{STYLE}</style>\
         </head><body><main><h1>{title}</h1>{body}</main></body></html>"
    ))
}

/// What loads a page anew when it has changed, and only then: a page that is being loaded hears no key, loses its place for
/// whoever listens to it, and is gone for good if the server does not answer just then.
/// A [`COUNT`] is changed in its place, because it changes just when somebody is about to press a button.
fn looks_again(nonce: &Nonce, seconds: u32, body: &str) -> String {
    let mut state = DefaultHasher::new();
    let body = body.replace(&**nonce, "");
    let (before, counted) = body.split_once(COUNT).unwrap_or((&body, ""));
    (before, counted.split_once('<').map(|(_, after)| after)).hash(&mut state);
    let state = state.finish();
    format!(
        "<noscript><meta http-equiv=\"refresh\" content=\"{seconds}\"></noscript><script nonce=\"{nonce}\">\
         let left=0;addEventListener('beforeunload',()=>left=Date.now());\
         setInterval(async()=>{{try{{let r=await fetch('',{{cache:'no-store'}}),t=await r.text(),c=document.querySelector('.count');\
         if(t.includes('{state:016x}')){{let n=t.split('<body>').pop().split('{COUNT}')[1]?.split('<')[0];if(c&&c.textContent!=n)c.textContent=n}}\
         else if(r.status<500&&Date.now()-left>{LEAVING_MS}){{history.scrollRestoration='manual';location.reload()}}\
         }}catch{{}}}},{seconds}e3)</script>"
    )
}

/// Whether a link leads to a page of this server: a second slash would lead to another machine, and browsers leave out
/// what cannot be printed before they look for one (<https://url.spec.whatwg.org/#concept-basic-url-parser>).
pub fn is_ours(link: &str) -> bool {
    let misleads = |letter: char| letter == '\\' || letter.is_control();
    link.starts_with('/') && !link.starts_with("//") && !link.contains(misleads)
}

/// A text that is no markup, whatever stands in it.
pub fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '<' | '>' | '&' | '"' | '\'' => {
                // Writing into a string cannot fail.
                let _ = write!(safe, "&#{};", u32::from(letter));
            }
            other => safe.push(other),
        }
    }
    safe
}

const STYLE: &str = "\
@font-face{font-family:Interleave;src:url(/fonts/atkinson-hyperlegible-next.woff2);font-weight:200 800;font-display:swap}\
:root{color-scheme:light dark;font:1.1rem/1.5 Interleave,system-ui,sans-serif}\
body{margin:0;background:light-dark(#f6f5f0,#15171a);color:light-dark(#1b1f24,#eceae4)}\
main{max-width:52rem;margin:0 auto;padding:1.5rem}\
a{color:light-dark(#0b5394,#7cc0f2)}\
.code{font:700 clamp(3rem,12vw,7rem)/1.1 ui-monospace,monospace;letter-spacing:.08em;margin:.2em 0}\
.qr svg{width:min(20rem,80vw);max-height:55vh;background:#fff}\
li{margin:.6rem 0}\
li[aria-current]{font-weight:700}\
.notes{white-space:pre-line;font-weight:400;color:light-dark(#55595e,#a9adb3)}\
input{font:inherit;padding:.6rem .8rem;border-radius:.4rem;border:1px solid light-dark(#767676,#8a8f98);max-width:100%}\
#code{letter-spacing:.15em;text-transform:uppercase}\
.votes dt{white-space:nowrap}.votes{display:grid;grid-template-columns:auto minmax(0,1fr);gap:.6rem 1rem;align-items:center}\
.way-in{display:flex;flex-wrap:wrap;gap:0 3rem;align-items:center}\
.way-in .code{font-size:clamp(3rem,9vw,7rem)}main:has(>.way-in){max-width:84rem}\
.way-in strong{font-size:1.5em;overflow-wrap:anywhere}\
.wall{font-size:clamp(1rem,1.6vw,1.7rem)}\
.wall .code{font-size:clamp(2.5rem,6vw,5rem)}\
.wall .qr svg{width:min(15rem,70vw)}\
.count{font-weight:700}.came-out a{white-space:nowrap}\
@media(min-width:62rem){main:has(.wall){max-width:102rem}\
.wall{display:grid;grid-template-columns:3fr 2fr;gap:0 3rem;align-items:start}\
.follows>.no-vote{display:none}.wall>*{grid-column:1;margin-block:.5em}.wall>.way-in,.wall>.asked{grid-column:2;grid-row:1/span 9}\
.wall .came-out,.wall .votes{font-size:1.5em}.wall .asked{font-size:.85em}.wall meter{height:1.8em}.wall .facts{columns:2 12em;margin:0}.wall .facts li{margin:0 0 .3em;break-inside:avoid}}\
@media(max-width:61.99rem){.follows>.way-in{display:none}}\
.votes dd{display:flex;align-items:center;gap:.8rem;margin:0}\
meter{flex:1;min-width:0;max-width:36rem;height:1.6rem}\
meter::-webkit-meter-optimum-value{background:#7d838c}\
meter.right::-webkit-meter-optimum-value{background:#1c8a5a}\
meter::-moz-meter-bar{background:#7d838c}\
meter.right::-moz-meter-bar{background:#1c8a5a}\
form,nav{align-items:center}\
[role=alert]{color:light-dark(#a32a00,#ff9d73)}\
nav,form{display:flex;flex-wrap:wrap;gap:.6rem;margin:1rem 0}\
button,.button{font:inherit;padding:.6rem .9rem;border-radius:.4rem;border:1px solid light-dark(#767676,#8a8f98);\
background:none;color:inherit;text-decoration:none;cursor:pointer}\
summary{cursor:pointer}\
.first{background:#0b5394;border-color:#0b5394;color:#fff;font-weight:700}";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_link_to_another_machine_is_ours() {
        assert!(is_ours("/labs/stock?seed=1#stage"));
        for foreign in
            ["//evil.example", "/\t/evil.example", "/\\evil.example", "/\r\n/evil.example", "https://x"]
        {
            assert!(!is_ours(foreign), "{foreign:?}");
        }
    }

    #[test]
    fn nothing_in_a_text_becomes_markup() {
        assert_eq!(escaped("<a href=\"x\">&'"), "&#60;a href=&#34;x&#34;&#62;&#38;&#39;");
    }
}
