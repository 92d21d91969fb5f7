//! Keeps the rotation functions of the first release. No diagram uses them.

use crate::stage::shape::Point;

/// The cosine and sine of an angle.
pub type Turn = (f64, f64);

/// Rotates a vector.
pub fn turned((x, y): Point, (cos, sin): Turn) -> Point {
    (x * cos - y * sin, x * sin + y * cos)
}

/// Returns the corners of a regular polygon around the origin, starting at `first`.
pub fn corners(first: Point, turn: Turn, count: usize) -> Vec<Point> {
    std::iter::successors(Some(first), |corner| Some(turned(*corner, turn))).take(count).collect()
}
