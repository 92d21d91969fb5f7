//! Orders the sides of all scenes into the route that the primary button and a clicker follow.

use model::shop::ScenePlay;
use model::shop::scenes::{SceneSpec, SideSpec};

use super::talk;

/// One side of one scene.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stop {
    pub scene: &'static SceneSpec,
    pub index: usize,
}

impl Stop {
    /// The side on which a scene opens.
    pub const fn opening(scene: &'static SceneSpec) -> Self {
        Self { scene, index: scene.first_side() }
    }

    pub fn new(scene: &'static SceneSpec, index: usize) -> Option<Self> {
        (index < scene.sides.len()).then_some(Self { scene, index })
    }

    pub fn of(play: &ScenePlay) -> Option<Self> {
        Self::new(SceneSpec::named(&play.scene)?, play.side)
    }

    pub const fn side(self) -> &'static SideSpec {
        &self.scene.sides[self.index]
    }

    /// The stop after this one. A side that is not on the route leads to its scene's opening.
    pub fn next(self) -> Option<Self> {
        if !self.scene.path.contains(&self.index) {
            return Some(Self::opening(self.scene));
        }
        // A talk takes over where the route leaves a scene, so there the last scene needs a successor too.
        let wrapped = || talk::is_on().then(|| Self::opening(SceneSpec::first()));
        route().skip_while(|stop| *stop != self).nth(1).or_else(wrapped)
    }

    pub fn previous(self) -> Option<Self> {
        let end = if self.scene.path.contains(&self.index) { self } else { Self::opening(self.scene) };
        route().take_while(|stop| *stop != end).last()
    }
}

fn route() -> impl Iterator<Item = Stop> {
    SceneSpec::all().flat_map(|scene| scene.path.iter().map(move |&index| Stop { scene, index }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn next_visits_every_scene_and_previous_undoes_it() {
        let stops: Vec<Stop> =
            std::iter::successors(Some(Stop::opening(SceneSpec::first())), |stop| stop.next()).collect();
        assert!(SceneSpec::all().all(|scene| stops.contains(&Stop::opening(scene))));
        assert!(stops.windows(2).all(|pair| pair[1].previous() == Some(pair[0])));
        assert_eq!(stops[0].previous(), None);
    }

    #[test]
    fn a_scene_opens_on_the_side_that_breaks() {
        for scene in SceneSpec::all().filter(|scene| scene.sides.iter().any(SideSpec::breaks)) {
            assert!(Stop::opening(scene).side().breaks(), "{}", scene.name);
        }
    }
}
