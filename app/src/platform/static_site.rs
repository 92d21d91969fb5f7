//! Tells a page that it is part of a static site, which `interleave export` has written.
//!
//! Components write links and requests as for a server. The export redirects the links in its HTML, `static-site.js`
//! those that the browser renders, and the client's transport reads files. The class `live-only` hides a control.

use model::shop::EngineNames;
use serde::{Deserialize, Serialize};

use super::embedded::{self, Embedded};

/// The path of the page to which all links lead that need a server.
pub const INSTALL_PAGE: &str = "/install";
/// The path of the dashboard. A static host ignores a query, so each scene is a page below this path.
const DASHBOARD: &str = "/dashboard";

/// Describes a static site. The export provides this as a context.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct StaticSite {
    /// The path under which the host serves the site, without a final slash. Empty at the host's root.
    pub base: String,
    /// The paths of the site's pages. Except for a scene's, they are the same on a server.
    pub pages: Vec<String>,
    /// The databases of the recordings.
    pub databases: Vec<String>,
    /// The address of Interleave's source, if the publisher gave one.
    pub repository: Option<String>,
    /// The engines on which the scenes were recorded.
    #[serde(default)]
    pub scene_engines: EngineNames,
}

impl Embedded for StaticSite {
    const ELEMENT: &'static str = "static-site";
}

impl StaticSite {
    /// The site of this page; none on a server.
    pub(crate) fn current() -> Option<Self> {
        embedded::read()
    }

    /// The path of the file that holds the server's answer to a GET, without the base.
    pub fn data_file(path: &str) -> String {
        format!("{path}.json")
    }

    /// The path of a scene's page, without the base.
    pub fn scene_page(scene: &str) -> String {
        format!("{DASHBOARD}/{scene}")
    }

    /// The path from which a page reads the recorded play of a scene's side.
    pub fn play_path(scene: &str, side: usize) -> String {
        format!("{DASHBOARD}/{scene}/side-{side}")
    }

    /// The site's address for a server's address: a page, a scene, or else the page on starting a server.
    pub fn target(&self, address: &str) -> String {
        let (request, fragment) = address.split_at(address.find('#').unwrap_or(address.len()));
        let (path, query) = request.split_at(request.find('?').unwrap_or(request.len()));
        let page = if path == DASHBOARD && !query.is_empty() {
            self.scene_target(query)
        } else {
            self.page_target(path, query)
        };
        page.map_or_else(|| format!("{}{INSTALL_PAGE}/?{request}", self.base), |page| page + fragment)
    }

    /// The address of the scene that a query names first, with the query's other keys.
    pub(crate) fn scene_target(&self, query: &str) -> Option<String> {
        let rest = query.strip_prefix("?scene=")?;
        let (scene, others) = rest.split_at(rest.find('&').unwrap_or(rest.len()));
        self.page_target(&Self::scene_page(scene), &others.replacen('&', "?", 1))
    }

    fn page_target(&self, path: &str, query: &str) -> Option<String> {
        let page = self.pages.iter().find(|page| *page == path)?;
        Some(format!("{}{}/{query}", self.base, page.trim_end_matches('/')))
    }
}
