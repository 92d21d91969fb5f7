//! Short scripts that would need a great deal of memory.

use sql_check::{Database, Options};

use crate::fault;

/// A constant or variable `a` of 512 KiB.
fn large() -> String {
    format!("\\set a 'xx'\n{}", "\\set a :a || :a\n".repeat(18))
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn values_that_grow_reach_a_limit() {
    let doubling = format!("\\set a 'xx'\n{}", "\\set a :a || :a\n".repeat(40));
    let copies: String = (0..900).map(|number| format!("\\set copy{number} :a\n")).collect();
    let fat_row = vec!["randomblob(1000000)"; 200].join(", ");
    let held: Vec<String> =
        (0..900).map(|number| format!("length(printf('%.*c', 1000000, 'x{number}'))")).collect();
    for (before, session, cause) in [
        (doubling.clone(), String::new(), "limit of 1 MiB"),
        (String::new(), doubling, "limit of 1 MiB"),
        (large() + &copies, String::new(), "limit of 8 MiB"),
        (String::new(), large() + &copies, "limit of 8 MiB"),
        (format!("{}-- @setup\n{}", large(), "select :a;".repeat(9_000)), String::new(), "limit of 8 MiB"),
        (String::new(), format!("\\set a 1{}", " between 1 and 1".repeat(45)), "limit of 8 MiB"),
        (String::new(), format!("\\set a 0{}", " not in (2, 3)".repeat(25)), "limit of 8 MiB"),
        (String::new(), format!("select 1 as n \\gset {}", "p".repeat(200)), "limit of 128 bytes"),
        (String::new(), format!("{}select {} from (select 1 as :a);", large(), ["*"; 9].join(",")), "names"),
        (String::new(), format!("select {fat_row};"), "limit of 1 MiB"),
        (String::new(), format!("select {};", held.join(" + ")), "limit of 512 MiB"),
    ] {
        let text = format!("{before}\n-- @session a x2\n{session}\nselect 1;");
        let options = Options { untrusted: true, ..crate::options() };
        let error = fault(&text, Database::Sqlite, &options).await;
        assert!(error.message.contains(cause), "{cause}: {error}");
    }
}

#[test]
fn a_pasted_file_cannot_be_included_until_memory_is_full() {
    let text = format!(
        "-- @setup\n{}-- @session a\nselect 1;\n-- @file large\nselect '{}';",
        "\\i large\n".repeat(10_000),
        "x".repeat(100_000)
    );
    let error = sql_check::Script::parse(&text, None).unwrap_err();
    assert!(error.message.contains("included too often"), "{error}");
}
