//! Tests the chips of a timeline and their places.

use check_report::Step;

use super::chips::Look;
use super::layout::{Layout, WIDTH_MAX};
use super::*;

fn timeline(moments: impl IntoIterator<Item = (usize, Action)>) -> Timeline {
    let moments = moments.into_iter().map(|(lane, action)| Moment::new(lane, action, Line::default()));
    Timeline::new(["a", "b", "c"].map(String::from).to_vec(), moments.collect())
}

fn chips(timeline: &Timeline) -> Vec<(String, Look)> {
    Layout::of(timeline).chips.into_iter().map(|placed| (placed.chip.label, placed.chip.look)).collect()
}

fn write(label: &str) -> Action {
    Action::Write(label.into())
}

#[test]
fn uninterrupted_transaction_is_one_chip() {
    let run =
        timeline([Action::Begin, write("orders +1"), write("outbox +1"), Action::Commit].map(|it| (0, it)));
    assert_eq!(chips(&run), [("orders, outbox +1".into(), Look::Plain)]);
}

#[test]
fn commit_after_another_actor_keeps_its_place() {
    let run = timeline([(0, write("stock +1")), (1, Action::Other("reads".into())), (0, Action::Commit)]);
    let looks = Vec::from_iter(chips(&run).into_iter().map(|(_, look)| look));
    assert_eq!(looks, [Look::Uncommitted, Look::Plain, Look::Plain]);
}

#[test]
fn idle_poll_is_drawn_only_while_it_is_the_latest_step() {
    let mut run = timeline([(0, write("stock +1")), (1, Action::Aside("finds nothing".into()))]);
    assert_eq!(chips(&run).len(), 1);
    run.is_unfinished = true;
    assert_eq!(chips(&run).len(), 2);
}

#[test]
fn long_run_fits_with_all_its_causes_in_order() {
    let mut run = timeline((0..600).map(|index| (index % 3, Action::Other("reads some_table".into()))));
    let causes = [7, 8, 300, 598];
    causes.into_iter().for_each(|index| run.moments[index].line.is_cause = true);
    let layout = Layout::of(&run);
    assert!(layout.width <= WIDTH_MAX, "{}", layout.width);
    let marked = layout.chips.iter().filter(|placed| placed.chip.is_cause);
    assert_eq!(Vec::from_iter(marked.map(|placed| placed.chip.moments.start)), causes);
    assert!(layout.width > 0.8 * WIDTH_MAX, "the room is used: {}", layout.width);
    for pair in layout.chips.windows(2) {
        assert!(pair[0].right() < pair[1].middle() && pair[0].middle() < pair[1].left, "{pair:?}");
    }
}

#[test]
fn statements_are_labelled_by_verb_and_table() {
    let action = |sql: &str, rows| {
        let step = Step { sql: sql.into(), row_count: Some(rows), ..Step::default() };
        Action::of_statement(&step, &Line::default(), false)
    };
    let other = |label: &str| Action::Other(label.into());
    assert_eq!(
        action("begin; /* from x */ INSERT INTO \"public\".\"Sale\" values ('; é')", 2),
        write("sale +2")
    );
    assert_eq!(action("select 'from a' from stock for update;", 1), other("locks stock"));
    assert_eq!(action("with x as (select 1) update job set n = 1", 0), other("job unchanged"));
    assert_eq!(action("commit", 0), Action::Commit);
    assert_eq!(action("'", 0), other(""));
}
