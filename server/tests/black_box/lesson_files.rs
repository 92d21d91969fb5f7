//! Tests the built-in lessons' files and the links to them, and what `--lessons` accepts and refuses.

use std::collections::BTreeSet;

use app::dashboard::text::integrity;
use app::labs::state::draft::PAGE_KEYS;
use model::shop::scenes::SceneSpec;
use model::shop::{Protection, Protections, Stock, Trigger};
use model::teaching::lesson_file::{Lessons, parse};

use super::client::{Folder, Server};
use super::command_line::{check, show};

const BUILT_IN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../app/lessons");

/// The lesson in the manual.
fn example() -> &'static str {
    let (_, rest) = include_str!("../../../docs/teach/lessons.md").split_once("```toml\n").unwrap();
    rest.split_once("```").unwrap().0
}

fn doctor(lessons: &str, code: i32, words: &[&str]) {
    check(&["doctor", "--listen", "127.0.0.1:0", "--lessons", lessons], code, words);
}

fn doctor_of_text(text: &str, code: i32, words: &[&str]) {
    let folder = Folder::new();
    folder.file("own.toml", text);
    doctor(show(&folder.0), code, words);
}

#[test]
fn built_in_files_pass_a_teachers_checks() {
    assert_eq!(std::fs::read_dir(BUILT_IN).unwrap().count(), Lessons::built_in().iter().count());
    doctor(BUILT_IN, 0, &["lost-update/both-read: \"Two\"", "levels/serializable is untested"]);
}

#[test]
fn released_questions_keep_their_numbers() {
    let releases =
        [include_str!("../stored/bfc03a96/questions.tsv"), include_str!("../stored/92b10db9/questions.tsv")];
    for line in releases.into_iter().flat_map(str::lines) {
        let (name, ids) = line.split_once('\t').unwrap();
        let lesson = Lessons::built_in().get(name).unwrap();
        for (id, number) in ids.split('\t').zip(1..) {
            assert_eq!(lesson.number(id), Some(number), "{name}/{id}");
        }
        assert_eq!(lesson.finished_by().len(), lesson.former_main.len() + 1, "{name}");
    }
}

#[test]
fn replaced_lesson_keeps_the_built_in_numbers() {
    let mut lessons = Lessons::clone(Lessons::built_in());
    let count = lessons.get("versions").unwrap().numbered().count();
    let question = &example()[example().find("[[question]]").unwrap()..];
    let text = format!("{}{}", example(), question.replace("two-fans", "many-conflicts"));
    lessons.insert(parse::lesson("versions", &text).unwrap());
    let lesson = lessons.get("versions").unwrap();
    assert_eq!(lesson.main_numbers(), [count + 1, 2]);
    assert!(lesson.deeper_numbers().is_empty());
    assert_eq!(lessons.question("versions/1").unwrap().id, "version-conflict");
    assert!(lessons.question("versions/2").unwrap().ask.contains("fans"));
}

#[test]
fn pasted_lesson_and_link_are_accepted() {
    let page_keys = PAGE_KEYS.map(|key| format!("{key}=1&")).concat();
    let text =
        example().replace("/labs/concurrency?", &format!("http://localhost/labs/concurrency?{page_keys}"));
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n").replace(" = ", "\u{a0}= "));
    doctor_of_text(&text, 0, &["own/two-fans: \"Both fans\" is right: breaks no-oversell"]);
}

#[test]
fn mistakes_are_named_with_file_and_line() {
    let mistakes = [
        ("title =", "titel =", 1, "Did you mean title?"),
        ("\"The last ticket\"", "“The last ticket”", 1, "curly quote"),
        ("\"lost-update\"", "\"lost-updat\"", 3, "Did you mean lost-update?"),
        ("scene = \"lost-update\"", "then = [{ exercise = \"inbx\" }]", 3, "Did you mean inbox?"),
        ("scene = \"lost-update\"", "main = [\"two-fan\"]", 3, "Did you mean two-fans?"),
        ("\"two-fans\"", "\"2\"", 6, "begins with a letter"),
        ("[[question]]", "[question]", 5, "write [[question]]"),
        ("picture.before", "shows = \"holds\" #", 19, "shows is a list"),
        ("Who gets", "Who \"gets\"", 12, "a quote inside a text"),
        ("Who gets", "After SELECT *, who gets", 12, "an asterisk"),
        ("*lost update*", "count(*) or count(*)", 17, "an asterisk"),
        ("buyer-2/read", "byer-2/read", 15, "Did you mean buyer-2?"),
        (", right = true", "", 13, "exactly one answer"),
        ("\"holds\"", "\"count wrot = 0\"", 14, "Did you mean wrote?"),
        ("\"holds\"", "\"count wrote by byer-1 = 0\"", 14, "Did you mean buyer-1?"),
        ("\"holds\"", "\"buyer-1 finds takn in parcels\"", 14, "Did you mean taken?"),
        ("\"holds\"", "\"buyer-1 finds taken in parcls\"", 14, "Did you mean parcels?"),
        ("\"holds\"", "\"breaks no-oversell\"", 14, "the same fact"),
        ("no-oversell", "no-oversel", 15, "Did you mean no-oversell?"),
        ("=unprotected", "=optimistic", 15, "supports \"The faster fan\" (holds)."),
        ("\"holds\"", "\"count wrote = 2\"", 15, "(count wrote = 2) and \"Both fans\""),
        ("=unprotected", "=unprotectd", 18, "Did you mean unprotected?"),
        ("picture.before", "picture.without = [\"raed\"] #", 19, "Did you mean read?"),
        ("&schedule=", "\" # ", 18, "live run"),
        ("buyer-2/write#1", "buyer-2/writ#1", 19, "Did you mean buyer-2/write#1?"),
        ("picture.before", "shows = [\"count wrote = 1\"] #", 19, "but \"count wrote = 2\""),
    ];
    let folder = Folder::new();
    for (index, (right, wrong, ..)) in mistakes.iter().enumerate() {
        folder.file(&format!("own-{index}.toml"), &example().replace(*right, wrong));
    }
    let serve = ["serve", "--listen", "127.0.0.1:0", "--no-temporary-postgres", "--lessons", show(&folder.0)];
    let printed = String::from_utf8(check(&serve, 2, &[]).stderr).unwrap();
    for (index, (_, _, line, words)) in mistakes.into_iter().enumerate() {
        let place = format!("own-{index}.toml, line {line}:");
        assert!(printed.lines().any(|it| it.contains(&place) && it.contains(words)), "{place} {printed}");
    }
}

#[test]
fn run_that_skips_a_fault_or_a_step_is_reported() {
    let given = |item: &str| {
        let run = format!("run = {{ scenario = 'stock', strategy = 'unprotected', given = ['{item}'] }} #");
        example().replace("run.link", &run)
    };
    doctor_of_text(&given("crash buyer-1/write#7"), 2, &["never strikes"]);
    doctor_of_text(&given("byer-2/read#1"), 2, &["Did you mean buyer-2?"]);
    let linked = |more: &str| example().replace("write%231", &format!("write%231{more}"));
    doctor_of_text(&linked("&crash=buyer-1/write%237"), 2, &["never strikes"]);
    doctor_of_text(&linked(",buyer-3/read%231"), 0, &["skips buyer-3/read#1"]);
}

#[test]
fn lesson_saved_as_a_text_file_is_named() {
    let folder = Folder::new();
    folder.file("own.toml", example());
    folder.file("second.toml.txt", example());
    doctor(show(&folder.0), 2, &["second.toml.txt: remove .txt"]);
}

#[test]
fn files_and_questions_have_limits() {
    let question = &example()[example().find("[[question]]").unwrap()..];
    doctor_of_text(&format!("{}{}", example(), question.repeat(40)), 2, &["limit of 40 questions"]);
    doctor_of_text(&"#".repeat(200_000), 2, &["own.toml", "128 KiB"]);
}

/// The lesson and the anchor of each link from a trigger, an anomaly's fix or a scene.
fn links() -> BTreeSet<(&'static str, &'static str)> {
    let mut links = BTreeSet::from_iter(SceneSpec::all().map(|scene| (scene.lesson, scene.lesson_anchor())));
    for stock in Stock::ALL {
        let all = Protections { stock: *stock, ..Protections::ON };
        for trigger in Trigger::ALL.iter().map(|trigger| trigger.description()) {
            links.extend((trigger.lesson)(all).map(|lesson| (lesson, trigger.lesson_anchor)));
        }
        links.extend(Protection::ALL.iter().map(|protection| (protection.lesson(all).unwrap(), "")));
    }
    links
}

#[test]
fn anomaly_links_to_the_lesson_whose_scene_switches_its_protection() {
    for protection in Protection::ALL.iter().copied() {
        let scene = SceneSpec::of_lesson(protection.lesson(Protections::ON).unwrap()).unwrap();
        let [broken, fixed] = [0, 1].map(|side: usize| scene.sides[side].protections.value(protection));
        assert_ne!(broken, fixed, "{protection:?} leads to {}", scene.name);
    }
    for (lesson, _) in links() {
        assert!(Lessons::built_in().get(lesson).is_some(), "{lesson}");
        assert_ne!(integrity::lesson(lesson), integrity::lesson(""), "{lesson} has no label");
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn every_link_reaches_its_lesson() {
    let server = Server::start().await;
    for (lesson, anchor) in links() {
        let page = server.get(&format!("/lessons/{lesson}")).await;
        assert_eq!(page.status, 200, "{lesson}");
        assert!(
            anchor.strip_prefix('#').is_none_or(|id| page.body.contains(&format!("id=\"{id}\""))),
            "{anchor}"
        );
    }
    for lesson in Lessons::built_in().iter() {
        let Some(recipe) = &lesson.recipe else { continue };
        let (lesson, recipe) = (format!("/lessons/{}", lesson.name), format!("/recipes/{recipe}"));
        for (from, to) in [(&lesson, &recipe), (&recipe, &lesson)] {
            // A page that belongs to several subjects is linked with the subject that the reader is in.
            let links = [format!("href=\"{to}\""), format!("href=\"{to}?subject=")];
            let page = server.get(from).await.body;
            assert!(links.iter().any(|link| page.contains(link)), "{from} to {to}");
        }
    }
}
