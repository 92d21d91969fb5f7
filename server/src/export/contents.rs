//! Lists the pages of a static site, and describes each to search engines and to the previews of shared links.

use app::reference::glossary::terms;
use app::reference::recipes::content;
use app::reference::symptoms::content as symptoms_content;
use std::sync::LazyLock;

use app::dashboard;
use app::learn::lessons;
use app::learn::path::summary;
use app::platform::static_site::{INSTALL_PAGE, StaticSite};
use app::reference::{glossary, recipes, symptoms};
use app::ui::labels as words;
use model::shop::incidents::{self, INCIDENTS};
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;
use regex::{NoExpand, Regex};

use super::links::folder_of;

/// The picture in the preview of a link, from the folder `public`.
const PREVIEW: &str = "/preview.png";

const HOME: &str = "See lost updates, duplicate messages and late events happen on a real database, and the SQL that fixes each.";
const SCENES: &str =
    "Short scenes on concurrent writes, message order, duplicates and the outbox, each with its SQL.";
const LESSONS: &str =
    "A course on data integrity, from the lost update to the outbox, in which you predict real runs.";
const SUMMARY: &str = "One page to print: each failure of data integrity with its fix, cost and recipe.";
const TICKETS: &str =
    "Diagnose three incidents from a ticket and a shop's real rows, and deploy their fixes.";
const INSTALL: &str =
    "Start Interleave on your machine, to inject faults into a live shop and to test your own code.";
const MISSING: &str = "This site has no page at this address.";

static TITLE: LazyLock<Regex> = LazyLock::new(|| Regex::new("<title>([^<]*)").expect("the pattern is valid"));
static DESCRIPTION: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"<meta name="description"[^>]*>"#).expect("the pattern is valid"));

/// One page of the site.
pub(super) struct Page {
    /// The page's path in the site, without the base.
    pub path: String,
    /// The page's address on a server.
    pub source: String,
    description: String,
}

/// All pages but the one for an unknown address.
pub(super) fn pages(catalog: &Catalog) -> Vec<Page> {
    let mut pages = vec![
        Page::new("/", HOME),
        Page::of_scene(dashboard::PAGE, SceneSpec::first(), SCENES),
        Page::new(lessons::PAGE, LESSONS),
        Page::new(summary::PAGE, SUMMARY),
        Page::new(recipes::PAGE, content::ABOUT),
        Page::new(symptoms::PAGE, symptoms_content::ABOUT),
        Page::new(glossary::PAGE, terms::ABOUT),
        Page::new(incidents::PAGE, TICKETS),
        Page::new(INSTALL_PAGE, INSTALL),
    ];
    pages.extend(INCIDENTS.iter().map(|incident| Page::new(&incident.address(), incident.about)));
    pages.extend(
        SceneSpec::all().map(|scene| Page::of_scene(&StaticSite::scene_page(scene.name), scene, scene.about)),
    );
    pages.extend(
        catalog
            .lessons
            .iter()
            .map(|lesson| Page::new(&format!("{}/{}", lessons::PAGE, lesson.name), &lesson.aim)),
    );
    pages.extend(
        content::RECIPES.iter().map(|recipe| Page::new(&recipes::address(recipe.name), recipe.summary)),
    );
    pages
}

impl Page {
    fn new(path: &str, description: &str) -> Self {
        // Backticks mark code on a page, but a preview is plain text.
        Self { path: path.to_owned(), source: path.to_owned(), description: description.replace('`', "") }
    }

    fn of_scene(path: &str, scene: &SceneSpec, description: &str) -> Self {
        Self { source: format!("{}?scene={}", dashboard::PAGE, scene.name), ..Self::new(path, description) }
    }

    /// The page that most static hosts show for an unknown address.
    pub(crate) fn not_found() -> Self {
        Self::new("/404.html", MISSING)
    }

    /// Replaces the server's general description with the page's own, and adds Open Graph tags. Those for the address
    /// and the picture must be absolute, so they need `root`, the site's origin with its base path.
    pub(crate) fn with_tags(&self, html: &str, root: Option<&str>) -> String {
        let title = TITLE.captures(html).map_or_else(|| words::NAME.to_owned(), |title| title[1].to_owned());
        let description = html_escape::encode_text(&self.description);
        let mut tags = vec![
            meta("name", "description", &description),
            meta("property", "og:type", "website"),
            meta("property", "og:site_name", words::NAME),
            meta("property", "og:title", &title),
            meta("property", "og:description", &description),
        ];
        if let Some(root) = root {
            tags.extend([
                meta("property", "og:url", &format!("{root}{}", folder_of(&self.path))),
                meta("property", "og:image", &format!("{root}{PREVIEW}")),
                meta("name", "twitter:card", "summary_large_image"),
            ]);
        }
        DESCRIPTION.replace(html, NoExpand(&tags.concat())).into_owned()
    }
}

/// A tag whose content is already escaped as HTML text.
fn meta(attribute: &str, key: &str, content: &str) -> String {
    format!(r#"<meta {attribute}="{key}" content="{}">"#, content.replace('"', "&quot;"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const HTML: &str = r#"<meta name="description" content="general"><title>"A" &amp; B</title>"#;

    #[test]
    fn tags_replace_the_general_description_and_are_escaped_once() {
        let html = Page::new("/a", r#"`$1` < "2" & 3"#).with_tags(HTML, None);
        assert!(html.contains(r#"name="description" content="$1 &lt; &quot;2&quot; &amp; 3""#), "{html}");
        assert!(html.contains(r#""og:title" content="&quot;A&quot; &amp; B""#), "{html}");
        assert!(!html.contains("general") && !html.contains("og:image"), "{html}");
    }

    #[test]
    fn address_and_picture_are_absolute() {
        let html = Page::new("/a", "").with_tags(HTML, Some("https://example.org/lab"));
        assert!(html.contains(r#""og:url" content="https://example.org/lab/a/""#), "{html}");
        assert!(html.contains(r#""og:image" content="https://example.org/lab/preview.png""#), "{html}");
    }
}
