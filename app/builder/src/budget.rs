//! How much code a browser may have to load.
//!
//! The budget holds what was reached with one compiler, that of continuous integration. Another one makes a page that is some
//! kilobytes larger or smaller, and that must keep nobody from using it: so the budget is held only where it is asked for.

use anyhow::{Result, ensure};

/// BENCHMARKS.md tells what each part costs.
const BUDGET: Loaded = Loaded { first: 256_500, later: 289_000 };

/// What a browser loads, compressed, in bytes.
#[derive(Debug, Clone, Copy, Default)]
pub struct Loaded {
    /// Before one can press Run: program, glue and style together.
    pub first: usize,
    /// After that.
    pub later: usize,
}

impl Loaded {
    /// A line for people.
    pub fn report(self) -> String {
        format!("    {} of code at first, {} later", kilobytes(self.first), kilobytes(self.later))
    }

    /// Says what to do about a page that has become too large.
    pub fn within_budget(self) -> Result<()> {
        for (when, size, most) in
            [("at first", self.first, BUDGET.first), ("later", self.later, BUDGET.later)]
        {
            ensure!(
                size <= most,
                "a browser would load {} of code {when}, and {} is the most: make the page smaller, or raise the budget in \
                 budget.rs and say why",
                kilobytes(size),
                kilobytes(most)
            );
        }
        Ok(())
    }
}

/// A size for people.
pub fn kilobytes(bytes: usize) -> String {
    format!("{:.1} kB", bytes as f64 / 1000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_over_its_budget_is_refused() {
        assert!(BUDGET.within_budget().is_ok());
        assert!(Loaded { later: BUDGET.later + 1, ..BUDGET }.within_budget().is_err());
        let refused = Loaded { first: BUDGET.first + 1, ..BUDGET }.within_budget().unwrap_err().to_string();
        assert!(
            refused.contains(&format!("at first, and {} is the most", kilobytes(BUDGET.first))),
            "{refused}"
        );
    }
}
