//! Reports how much code a browser downloads.

/// The aim for [`Download::first`], in bytes. It is reported and never fails a build, because sizes depend on the compiler.
const FIRST_AIM_BYTES: usize = 400_000;

/// The brotli-compressed bytes that a browser downloads.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Download {
    /// Before the page is interactive: the main wasm module, its JavaScript glue and the stylesheet.
    pub first: usize,
    /// After that: the lazy wasm module.
    pub later: usize,
}

impl Download {
    /// One line that compares the sizes with the aim.
    pub(crate) fn report(self) -> String {
        let aim = kilobytes(FIRST_AIM_BYTES);
        let comparison = if self.first > FIRST_AIM_BYTES { "over" } else { "within" };
        format!(
            "    {} before the page is interactive ({comparison} the aim of {aim}), {} later",
            kilobytes(self.first),
            kilobytes(self.later)
        )
    }
}

/// Formats a size in kilobytes.
pub(crate) fn kilobytes(bytes: usize) -> String {
    format!("{:.1} kB", bytes as f64 / 1000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aim_applies_to_the_first_download() {
        let report = |first| Download { first, later: 900_000 }.report();
        let (at, above) = (report(FIRST_AIM_BYTES), report(FIRST_AIM_BYTES + 12_300));
        assert!(at.contains("within") && at.contains("900.0 kB"), "{at}");
        assert!(above.contains("over") && above.contains("412.3 kB"), "{above}");
    }
}
