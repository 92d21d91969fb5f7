//! Tests the animations of the registry's scenes, and what their last pictures show.

use model::shop::scenes::SceneSpec;
use model::shop::{ActionResult, Stock, StockRow};

use super::*;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::picture::StockLine;

/// A side after all its presses.
fn side(name: &str, index: usize, traces: &[Trace]) -> Scene {
    let spec = SceneSpec::named(name).expect("a scene");
    let side = &spec.sides[index];
    let result = |(press, number): (&Action, u64)| ActionResult::new(number, press.clone(), side.protections);
    Scene::of_side(spec, index, &side.presses.iter().zip(1..).map(result).collect::<Vec<_>>(), traces)
}

fn traces(steps: impl IntoIterator<Item = Value>) -> Vec<Trace> {
    scene(Action::Reset {}, steps).traces
}

/// How often the last picture has a text.
fn shown(scene: &Scene, text: &str) -> usize {
    scene.sprites(&end(&Frames::of(scene)).picture).iter().filter(|sprite| sprite.text == text).count()
}

fn all_sides() -> impl Iterator<Item = (&'static SceneSpec, usize)> {
    SceneSpec::all().flat_map(|spec| (0..spec.sides.len()).map(move |index| (spec, index)))
}

#[test]
fn an_unplayed_side_has_its_premise_but_no_chip_and_no_damage() {
    for (spec, index) in all_sides() {
        let scene = Scene::of_side(spec, index, &[], &[]);
        let sprites = scene.sprites(&end(&Frames::of(&scene)).picture);
        assert!(scene.is_close_up(), "{}", spec.name);
        assert!(sprites.iter().any(|it| it.class.contains("is-planned")), "{}", spec.name);
        assert!(sprites.iter().all(|it| it.order.is_none() && !it.class.contains("is-bad")), "{}", spec.name);
    }
}

#[test]
fn a_failed_order_is_told_as_failed_in_every_scene() {
    let failed = traces([json!({ "kind": "requested", "replica": 0 }), json!({ "kind": "failed" })]);
    let sides = all_sides().map(|(spec, index)| side(spec.name, index, &failed));
    for scene in sides.chain([Scene::background(failed[..1].to_vec(), Protections::ON)]) {
        let expected = crate::dashboard::stage::sentences::failed(1);
        assert_eq!(Frames::of(&scene).caption(usize::MAX).text, expected.text);
    }
}

#[test]
fn an_order_that_met_no_fault_shows_no_damage() {
    let life = |version| {
        sent(version)
            .into_iter()
            .chain([step("delivered", version), applied(version - 1, version, (version == 3).then_some(1))])
    };
    let healthy = traces([json!({ "kind": "requested" })].into_iter().chain((1..=3).flat_map(life)));
    for (spec, index) in all_sides() {
        let scene = side(spec.name, index, &healthy);
        let frames = Frames::of(&scene);
        let sprites = scene.sprites(&end(&frames).picture);
        let is_red = sprites.iter().any(|it| it.class.contains("is-bad") || it.class.contains("is-wrong"));
        assert!(!is_red && tone(&frames) != Tone::Bad, "{}", spec.name);
    }
}

#[test]
fn each_delivery_leaves_its_trail() {
    let broken = side("second-delivery", 0, &duplicate(applied(3, 3, Some(9))).traces);
    let fixed = side("second-delivery", 1, &duplicate(step("duplicate-dropped", 3)).traces);
    let texts = [labels::SHIPS, labels::SHIPS_AGAIN, labels::NEW_ID, labels::KNOWN_ID];
    assert_eq!(texts.map(|text| shown(&broken, text)), [1, 1, 0, 0]);
    assert_eq!(texts.map(|text| shown(&fixed, text)), [0, 0, 1, 1]);
}

#[test]
fn a_sentence_knows_its_order_and_its_step() {
    let scene = side("lost-update", 1, &burst(2).traces);
    let frames = Frames::of(&scene);
    let conflict = scene.all_steps().find(|step| step.kind == StepKind::Conflict).expect("a conflict");
    assert_eq!((frames.beat(frames.picture_of(2)).seq, frames.sentences[2].order), (conflict.seq, Some(2)));
    assert!(frames.beats.is_sorted_by_key(|beat| beat.seq));
}

#[test]
fn a_large_burst_draws_its_first_writes_and_takes_its_sum_from_the_result() {
    let read = |order| {
        [
            json!({ "order": order, "kind": "requested", "product": "lamp" }),
            json!({ "order": order, "kind": "read", "stock": StockRow { amount: 10, version: 0 } }),
        ]
    };
    let write = |order: i64| {
        let (stock, overwrote) = (StockRow { amount: 9, version: order }, (order > 1).then_some(order - 1));
        json!({ "order": order, "kind": "committed", "version": 1, "stock": stock, "overwrote": overwrote })
    };
    let mut scene = Scene::of(1, &Action::Burst { clients: None }, Protections::ON.with_stock(Stock::None));
    scene.traces = traces((1..=6).flat_map(read).chain((1..=6).map(write)));
    let texts = [labels::read(10, None), labels::wrote(9, None), labels::sold(10, None)];
    assert_eq!(texts.map(|text| shown(&scene, &text)), [4, 4, 1]);

    scene.findings.orders = 16;
    scene.findings.stock = Some(StockLine {
        product: "lamp".to_owned(),
        row: StockRow { amount: 9, version: 16 },
        first_amount: 9,
        has_lost_update: true,
    });
    assert_eq!(shown(&scene, &labels::sold(10, Some(16))), 1);
}

#[test]
fn the_marked_overwrites_add_up_to_the_lost_updates_in_every_interleaving_of_two_servers() {
    // Each server reads and writes twice. A bit of `turns` names the server that takes a step.
    // The scene lets both read before either writes.
    for turns in (0..=u8::MAX).filter(|turns| turns.count_ones() == 4 && (turns & 0b11).count_ones() == 1) {
        let request = |order: u64| json!({ "order": order, "kind": "requested", "replica": (order - 1) % 2 });
        let mut steps = Vec::from_iter((1..=4).map(request));
        let (mut row, mut writer, mut orders, mut reads) =
            (StockRow { amount: 10, version: 0 }, 0, [1, 2], [None::<StockRow>; 2]);
        for server in (0..8).map(|bit| usize::from((turns >> bit) & 1)) {
            let order = orders[server];
            let Some(read) = reads[server].take() else {
                reads[server] = Some(row);
                steps.push(json!({ "order": order, "kind": "read", "stock": row }));
                continue;
            };
            let overwrote = (read != row).then_some(writer);
            (row, writer, orders[server]) =
                (StockRow { amount: read.amount - 1, version: row.version + 1 }, order, order + 2);
            steps.push(json!({ "order": order, "kind": "committed", "version": 1, "stock": row, "overwrote": overwrote }));
        }
        let scene = side("mutex", 1, &traces(steps));
        let marked: i64 = (1..=3).map(|lost| lost * shown(&scene, &labels::overwrites(lost)) as i64).sum();
        assert_eq!(marked, row.amount - 6, "{turns:08b}");
    }
}

#[test]
fn an_outage_and_its_end_are_one_frames() {
    let steps = ["committed", "published"].into_iter().flat_map(|kind| [1, 2, 3].map(|it| step(kind, it)));
    let scene = side("broker-outage", 1, &traces(steps));
    let frames = Frames::of(&scene);
    let is_back = |sentence| scene.is_broker_back(&frames.beat(frames.picture_of(sentence)).picture);
    assert_eq!([0, 1, 2].map(is_back), [false, false, true]);
    assert_eq!(journey(&frames, 3, 0), [Place::Outbox, Place::AtRelay, Place::Partition(2)]);
}
