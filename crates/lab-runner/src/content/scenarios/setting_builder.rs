//! Builds the settings of scenarios.

use std::ops::RangeInclusive;

use model::spec::catalog::{Setting, SettingOption};

/// Begins a setting with its name in a spec and its label on screen.
pub(super) fn setting(name: &str, label: &str) -> SettingBuilder {
    SettingBuilder(Setting {
        name: name.into(),
        label: label.into(),
        help: String::new(),
        unit: String::new(),
        min: 0,
        max: 0,
        default: 0,
        words: Vec::new(),
        zero: String::new(),
    })
}

/// A setting that is complete once it has its default or its options.
pub(super) struct SettingBuilder(Setting);

impl SettingBuilder {
    pub(super) fn help(self, help: &str) -> Self {
        Self(Setting { help: help.into(), ..self.0 })
    }

    pub(super) fn range(self, values: RangeInclusive<u64>, unit: &str) -> Self {
        Self(Setting { min: *values.start(), max: *values.end(), unit: unit.into(), ..self.0 })
    }

    /// Labels 0, where it is not an amount.
    pub(super) fn zero_means(self, label: &str) -> Self {
        Self(Setting { zero: label.into(), ..self.0 })
    }

    pub(super) fn default(self, default: u64) -> Setting {
        Setting { default, ..self.0 }
    }

    /// A switch, whose values are 0 and 1.
    pub(super) fn off_by_default(self) -> Setting {
        self.range(0..=1, "").default(0)
    }

    /// A switch that is on unless a spec says otherwise.
    pub(super) fn on_by_default(self) -> Setting {
        self.range(0..=1, "").default(1)
    }

    /// Names the values, each with a name and a title. They count from 0, and the first is the default.
    pub(super) fn options(self, options: &[(&str, &str)]) -> Setting {
        let words =
            options.iter().map(|&(name, title)| SettingOption { name: name.into(), title: title.into() });
        Setting { words: words.collect(), max: options.len().saturating_sub(1) as u64, ..self.0 }
    }
}
