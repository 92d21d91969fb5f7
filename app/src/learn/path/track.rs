//! Defines the two tracks of the path: the full one, and the essentials. Both read and store the same progress.

use model::shop::scenes::SceneSpec;

use super::content::CHAPTERS;
use super::{Kind, LearningPath, PATH_KEY, PathStep};
use crate::learn::lessons;
use crate::platform::browser;
use crate::routes::address;

/// The storage key of the track that the learner has chosen.
const CHOSEN: &str = "path-track";

/// Which steps of the path a learner takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Track {
    #[default]
    Full,
    Essentials,
}

impl Track {
    /// The track that the page's address names, or else the one that the learner has chosen, or else the full one.
    pub fn current() -> Self {
        Self::in_address().or_else(Self::chosen).unwrap_or_default()
    }

    /// The track that this browser has stored; none on the server.
    pub fn chosen() -> Option<Self> {
        browser::load_text(CHOSEN).as_deref().map(Self::named)
    }

    /// Makes this the track of all pages whose address names none.
    pub fn choose(self) {
        browser::save_text(CHOSEN, self.name());
    }

    /// Chooses the track that the page's address names, if it names one.
    #[cfg(feature = "hydrate")]
    pub fn follow_address() {
        if let Some(track) = Self::in_address() {
            track.choose();
        }
    }

    /// The track that the page's address names. The browser reads its own address, since a static host ignores a query.
    pub fn in_address() -> Option<Self> {
        if cfg!(feature = "hydrate") {
            return Self::named_in(&browser::address());
        }
        address::initial_value(PATH_KEY).as_deref().map(Self::named)
    }

    pub fn of_address(address: &str) -> Self {
        Self::named_in(address).unwrap_or_default()
    }

    fn named_in(address: &str) -> Option<Self> {
        address
            .split(['?', '&'])
            .find_map(|pair| pair.strip_prefix(PATH_KEY)?.strip_prefix('='))
            .map(Self::named)
    }

    fn named(name: &str) -> Self {
        if name == Self::Essentials.name() { Self::Essentials } else { Self::Full }
    }

    /// The pair that keeps this page's track in an address, if it names one.
    pub fn pair() -> Option<(String, String)> {
        Self::in_address().map(|track| (PATH_KEY.to_owned(), track.name().to_owned()))
    }

    /// The value of [`PATH_KEY`] in an address.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Full => "1",
            Self::Essentials => "essentials",
        }
    }

    /// The address that opens a page on this track.
    pub fn address(self, page: &str) -> String {
        let separator = if page.contains('?') { '&' } else { '?' };
        match self {
            Self::Full => page.to_owned(),
            Self::Essentials => format!("{page}{separator}{PATH_KEY}={}", self.name()),
        }
    }

    /// The address of the list of this track's steps.
    pub fn overview(self) -> String {
        self.address(lessons::PAGE)
    }

    /// The address of the list of this track's steps, for a learner who is on the other track.
    pub fn switch_address(self) -> String {
        format!("{}?{PATH_KEY}={}", lessons::PAGE, self.name())
    }

    /// Whether this track teaches the failure that a scene plays.
    pub fn teaches(self, scene: &str) -> bool {
        self == Self::Full || CHAPTERS.iter().any(|chapter| chapter.scene == scene)
    }

    /// This track's steps, given those of the full path.
    pub fn select(self, full: &LearningPath) -> LearningPath {
        match self {
            Self::Full => full.clone(),
            Self::Essentials => essentials(full),
        }
    }
}

fn essentials(full: &LearningPath) -> LearningPath {
    let mut path = LearningPath { steps: Vec::new(), topics: CHAPTERS.len() };
    for (topic, chapter) in CHAPTERS.iter().enumerate() {
        let scene = |name: &str| {
            SceneSpec::named(name).map(|scene| PathStep::new(topic, Kind::Scene, name, scene.title))
        };
        path.steps.extend(scene(chapter.scene));
        path.steps.extend(
            full.find(Kind::Exercise, chapter.exercise).map(|step| PathStep { topic, ..step.clone() }),
        );
        path.steps.extend(scene(chapter.extra_scene).map(|step| PathStep { is_extra: true, ..step }));
    }
    path.add_incidents();
    for step in &mut path.steps {
        step.track = Track::Essentials;
    }
    path
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::learn::path::content::ESSENTIAL_SCENES;

    #[test]
    fn every_scene_of_the_essentials_exists_and_has_an_introduction() {
        for name in CHAPTERS.iter().flat_map(|chapter| [chapter.scene, chapter.extra_scene]) {
            assert!(
                SceneSpec::named(name).is_some() && ESSENTIAL_SCENES.iter().any(|(scene, _)| *scene == name),
                "{name}"
            );
        }
    }

    #[test]
    fn unknown_track_is_the_full_path() {
        assert_eq!(Track::of_address(&Track::Essentials.address("/a?case=1")), Track::Essentials);
        for address in ["/lessons", "/lessons?path=", "/lessons?path=essential", "/lessons?paths=essentials"]
        {
            assert_eq!(Track::of_address(address), Track::Full, "{address}");
        }
    }
}
