//! Tells the HTTP methods that read from those that write.

/// Whether a request with this HTTP method changes nothing on the server that gets it.
pub(crate) fn only_reads(method: &str) -> bool {
    matches!(method, "GET" | "HEAD")
}
