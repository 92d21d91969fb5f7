//! Tells a page that it is part of a static site, which `interleave export` has written.
//!
//! Components write links and requests as for a server. The export redirects the links in its HTML, `static-site.js`
//! those that the browser renders, and the client's transport reads files. The class `live-only` hides a control.

use serde::{Deserialize, Serialize};

use super::embedded::{self, Embedded};

/// The path of the page to which all links lead that need a server.
pub const INSTALL_PAGE: &str = "/install";

/// Describes a static site. The export provides this as a context.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StaticSite {
    /// The path under which the host serves the site, without a final slash. Empty at the host's root.
    pub base: String,
    /// The paths that the site's pages have on a server.
    pub pages: Vec<String>,
    /// The databases of the recordings.
    pub databases: Vec<String>,
    /// The address of Interleave's source, if the publisher gave one.
    pub repository: Option<String>,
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
}
