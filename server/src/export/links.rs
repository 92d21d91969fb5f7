//! Redirects the addresses in a server's pages to the files of a static site. `static-site.js` applies the same rule
//! to the links that the browser renders.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use app::platform::static_site::StaticSite;
use regex::{Captures, Regex};

/// The longest base path, in bytes.
const BASE_BYTES_MAX: usize = 200;

/// A tag up to the end of its root-relative address. Leptos escapes `<` in text, and quotes attributes with `"`.
static LINK: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(<(?:a|link)\s(?:[^>]*\s)?href=")(/[^"]*)"#).expect("the pattern is valid")
});

/// Parses `--base-path`, and returns it without a final slash. The result needs no escaping in HTML, CSS or scripts.
pub(crate) fn base_path(given: &str) -> Result<String, String> {
    let base = given.strip_suffix('/').unwrap_or(given);
    let is_allowed = |character: &char| character.is_ascii_alphanumeric() || "/-_.~".contains(*character);
    if !base.is_empty() && !base.starts_with('/') {
        Err("it must be a path that begins with a slash, such as /interleave".to_owned())
    } else if let Some(character) = base.chars().find(|character| !is_allowed(character)) {
        Err(format!("it contains {character:?}; use only ASCII letters, digits and / - _ . ~"))
    } else if base.split('/').skip(1).any(|name| ["", ".", ".."].contains(&name)) {
        Err("a name between its slashes is empty, . or ..".to_owned())
    } else if base.len() > BASE_BYTES_MAX {
        Err(format!("it has more than {BASE_BYTES_MAX} characters"))
    } else {
        Ok(base.to_owned())
    }
}

/// The folder whose `index.html` is this page.
pub(super) fn folder_of(page: &str) -> String {
    format!("{}/", page.trim_end_matches('/'))
}

/// The targets that a site has for links.
pub(super) struct Links<'a> {
    site: &'a StaticSite,
    /// The paths of the code, the style, the fonts and the icons.
    assets: BTreeSet<String>,
}

impl<'a> Links<'a> {
    pub(super) fn new(site: &'a StaticSite, assets: BTreeSet<String>) -> Self {
        Self { site, assets }
    }

    pub(crate) fn in_page(&self, html: &str) -> String {
        LINK.replace_all(html, |link: &Captures<'_>| format!("{}{}", &link[1], self.target(&link[2])))
            .into_owned()
    }

    pub(crate) fn in_style(&self, css: &str) -> String {
        let base = &self.site.base;
        css.replace("url(/", &format!("url({base}/")).replace("url(\"/", &format!("url(\"{base}/"))
    }

    /// Redirects an address that is escaped for HTML.
    fn target(&self, address: &str) -> String {
        if self.assets.contains(address.split(['?', '#']).next().unwrap_or_default()) {
            return format!("{}{address}", self.site.base);
        }
        self.site.target(&address.replace("&amp;", "&")).replace('&', "&amp;")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn base_path_loses_its_final_slash() {
        for (given, base) in [("", ""), ("/", ""), ("/lab/", "/lab"), ("/~a/b.c", "/~a/b.c")] {
            assert_eq!(base_path(given).as_deref(), Ok(base));
        }
    }

    #[test]
    fn malformed_base_path_is_refused() {
        for given in [
            "lab",
            "https://example.org/lab",
            "//",
            "//lab",
            "/a/../b",
            "/a b",
            "/a?b",
            "/\"",
            &"/a".repeat(101),
        ] {
            assert!(base_path(given).is_err(), "{given}");
        }
    }

    #[test]
    fn links_lead_to_a_file_or_to_the_install_page() {
        let site = StaticSite {
            base: "/lab".into(),
            pages: ["/", "/glossary", "/dashboard", "/dashboard/gap"].map(String::from).into(),
            ..StaticSite::default()
        };
        let links = Links::new(&site, ["/favicon.svg".to_owned()].into());
        for (address, target) in [
            ("/", "/lab/"),
            ("/glossary#lease", "/lab/glossary/#lease"),
            ("/favicon.svg", "/lab/favicon.svg"),
            ("/sql?a=1&amp;b=2#c", "/lab/install/?/sql?a=1&amp;b=2"),
            ("/dashboard", "/lab/dashboard/"),
            ("/dashboard?scene=gap", "/lab/dashboard/gap/"),
            (
                "/dashboard?scene=gap&amp;side=1&amp;present=1#main",
                "/lab/dashboard/gap/?side=1&amp;present=1#main",
            ),
            ("/dashboard?scene=other", "/lab/install/?/dashboard?scene=other"),
            ("/dashboard?inbox=off", "/lab/install/?/dashboard?inbox=off"),
            ("#main", "#main"),
        ] {
            let link = |href: &str| format!(r#"<a class="x" href="{href}">href="/text"</a>"#);
            assert_eq!(links.in_page(&link(address)), link(target));
        }
    }
}
