//! Renders the script that operates Share, and tells it where the image's fonts are.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use leptos::nonce::use_nonce;
use leptos::prelude::*;
use sha2::{Digest, Sha256};

use crate::platform::static_site::StaticSite;

const SCRIPT: &str = include_str!("share.js");
const TEXT_FONT: &[u8] = include_bytes!("../../../../public/fonts/atkinson-hyperlegible-next.woff2");
const CODE_FONT: &[u8] = include_bytes!("../../../../public/fonts/jetbrains-mono.woff2");

/// The script for the app's pages, which fetches the fonts from the site when they are needed.
pub fn page_script() -> AnyView {
    let base = StaticSite::current().unwrap_or_default().base;
    element(
        use_nonce().map(|nonce| nonce.to_string()),
        format!("{base}/fonts/atkinson-hyperlegible-next.woff2"),
        format!("{base}/fonts/jetbrains-mono.woff2"),
    )
}

/// The script for a document that fetches nothing. It carries the fonts, which take 100 kB.
pub fn standalone_script(nonce: Option<String>) -> AnyView {
    let data_url = |font: &[u8]| format!("data:font/woff2;base64,{}", BASE64.encode(font));
    element(nonce, data_url(TEXT_FONT), data_url(CODE_FONT))
}

/// The source that allows the script in a content security policy without a nonce.
pub fn script_source() -> String {
    format!("'sha256-{}'", BASE64.encode(Sha256::digest(SCRIPT)))
}

fn element(nonce: Option<String>, text_font: String, code_font: String) -> AnyView {
    view! { <script nonce=nonce data-text-font=text_font data-code-font=code_font inner_html=SCRIPT></script> }
        .into_any()
}
