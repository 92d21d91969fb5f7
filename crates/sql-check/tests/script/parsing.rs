//! The parsers of scripts and specs, without a database.

use proptest::prelude::*;
use sql_check::isolation::Spec;
use sql_check::{Database, Format, Script, examples};

#[test]
fn faults_have_a_place_and_a_cause() {
    let long = format!("-- @session a\n{}", "select 1;\n".repeat(101));
    let large = format!("-- @session a\nselect '{}'", "x".repeat(256 * 1024));
    for (text, line, column, cause) in [
        ("", 1, 1, "no session"),
        ("select 1;", 1, 1, "outside a section"),
        ("-- @sesion a", 1, 1, "unknown directive @sesion"),
        ("-- @assume no-timeout", 1, 1, "unknown assumption \"no-timeout\""),
        ("-- @assume", 1, 1, "needs the name"),
        ("-- @asume no-timeouts", 1, 1, "unknown directive @asume"),
        ("-- @database mysql\n-- @setup\ncreate database a;\ncreate database b;", 4, 1, "dump only one"),
        ("-- @database mysql\n-- @setup\ncreate database a collate binary;", 3, 19, "collation"),
        (
            "-- @database mysql\n-- @setup\ncreate database a;\n-- @session s\ndelete from `a`.t;",
            5,
            1,
            "names the database a",
        ),
        ("-- @database oracle", 1, 1, "unknown database"),
        ("-- @session a twice\nselect 1", 1, 1, "\"twice\""),
        ("-- @session a x9\nselect 1", 1, 1, "limit of 8 sessions"),
        ("-- @session a\nselect 1;\n-- @session a\nselect 1", 3, 1, "already a session"),
        ("-- @session a\n-- @session b\nselect 1", 1, 1, "no statement"),
        ("-- @session a\nselect 'é', :nope;", 2, 13, "unknown variable :nope"),
        ("-- @session a\nselect 1;\n  \\if 1 = 1\nselect 2;", 3, 3, "no \\endif"),
        ("-- @session a\n\\endif", 2, 1, "no \\if"),
        ("-- @session a\n\\if 1\n\\else\n\\else", 4, 1, "cannot follow"),
        ("-- @session a\n\\if 1 +\n\\endif", 2, 5, "condition"),
        ("-- @session a\n\\if amount > 1\n\\endif", 2, 5, "not supported"),
        ("-- @session a\n\\gset", 2, 1, "must follow a query"),
        ("-- @session a\n\\copy n 1", 2, 1, "unknown command \\copy"),
        ("-- @session a\nselect 'open;\nselect 2;", 2, 8, "quote is not closed"),
        ("-- @database postgres\n-- @setup\ndo $$ begin\n-- @session a", 3, 4, "quote is not closed"),
        ("-- @session a\nselect 1;\n-- @invariant i\ndelete from t", 4, 1, "must be a query"),
        (&long, 102, 1, "limit of 100 steps"),
        (&large, 2, 262_131, "limit of 256 KiB"),
        ("session a\nstep s { select 1", 2, 8, "not closed"),
        ("session a\nstep s { }\nstep s { }", 3, 6, "already a step"),
        ("session a\nstep s { select 1 }\npermutation s t", 3, 15, "unknown step t"),
        ("session a step s {} step t {}\npermutation s(t) t", 2, 15, "same session"),
        ("setup { }\nstep s { }", 2, 1, "expected setup, teardown or session"),
    ] {
        let error = Script::parse(text, None).unwrap_err();
        assert!(
            (error.line, error.column) == (line, column) && error.message.contains(cause),
            "{cause}: {error}"
        );
    }
}

#[test]
fn a_mark_crlf_any_case_and_no_last_semicolon_are_accepted() {
    let text = "\u{feff}--@DATABASE Postgres\r\n-- @Session Buyer X2 RETRY 1\r\nSELECT 1 AS N \\GSET\r\n\\IF :n = :Client_Id\r\n\
        SELECT :N::text, ':x' /* :y */\r\n\\ENDIF\r\n-- @INVARIANT Is True\r\nSELECT true";
    let script = Script::parse(text, None).unwrap();
    assert_eq!((script.database(), script.format()), (Database::Postgres, Format::Sql));
    assert_eq!(
        (script.sessions(), script.invariants()),
        (vec!["Buyer-1".into(), "Buyer-2".into()], vec!["Is True".into()])
    );
}

const PIECES: &[&str] = &[
    "-- @session a\n",
    "-- @session b x2 retry 1\n",
    "-- @setup\n",
    "-- @invariant i\n",
    "\\if ",
    "\\elif ",
    "\\else\n",
    "\\endif\n",
    "\\gset\n",
    "\\retry\n",
    "\\",
    "select ",
    "1",
    " as n ",
    ":n",
    ":",
    "::",
    ";",
    "\n",
    "\r",
    "'",
    "\"",
    "`",
    "$$",
    "/*",
    "/*!",
    "*/",
    "--",
    "(",
    ")",
    "[",
    "]",
    "é",
    "𝄞",
    "create trigger ",
    "begin ",
    "end ",
    "case ",
    "delimiter //\n",
    "//",
    " and ",
    "-",
    "copy t from stdin;",
    "session ",
    "step ",
    "setup ",
    "permutation ",
    "s ",
    "{",
    "}",
    "#",
    "*",
    ",",
    "notices ",
];

fn soup() -> impl Strategy<Value = String> {
    let start = prop::sample::select(&["", "-- @session a\n", "session a step s {select 1} "][..]);
    (start, prop::collection::vec(prop::sample::select(PIECES), 0..24))
        .prop_map(|(start, pieces)| start.to_owned() + &pieces.concat())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_text_parses_or_is_refused_at_a_place_in_it(text in soup(), database in prop::sample::select(&Database::ALL[..])) {
        let lines: Vec<String> = text.replace("\r\n", "\n").split(['\n', '\r']).map(str::to_owned).collect();
        for error in [Script::parse(&text, Some(database)).err(), Spec::parse(&text).err()].into_iter().flatten() {
            prop_assert!((1..=lines.len()).contains(&error.line), "{error}");
            prop_assert!((1..=lines[error.line - 1].chars().count() + 1).contains(&error.column), "{error}");
        }
    }

    #[test]
    #[ignore = "slow: ./dev test full rust"]
    fn comments_and_line_ends_change_nothing(index in 0..examples::all().count(), comment in "[a-z ;:'\\\\$é]{0,12}") {
        let text = examples::all().nth(index).unwrap().text;
        let noisy = text.replace('\n', &format!("\r\n-- {comment}\r\n/* {comment} */\r\n"));
        let (plain, noisy) = (Script::parse(text, None).unwrap(), Script::parse(&noisy, None).unwrap());
        prop_assert_eq!((plain.sessions(), plain.invariants()), (noisy.sessions(), noisy.invariants()));
    }

    #[test]
    fn a_spec_keeps_its_session_names(names in prop::collection::btree_set("[a-z \"#{é]{1,8}", 1..8)) {
        let session = |(index, name): (usize, &String)| format!("session \"{}\" step s{index} {{ select 1 }} # }}\n", name.replace('"', "\"\""));
        let text: String = names.iter().enumerate().map(session).collect();
        prop_assert_eq!(Script::parse(&text, None).unwrap().sessions(), Vec::from_iter(names));
    }
}
