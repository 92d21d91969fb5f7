//! Specs of `isolationtester`. Each `.out` file is that tool's own output for the spec beside it.

use std::time::Duration;

use sql_check::isolation::{self, Spec};
use sql_check::{Database, Failure, Options, Verdict};

use crate::{check, options};

fn file(name: &str) -> String {
    std::fs::read_to_string(format!("{}/tests/script/specs/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

async fn run(text: &str, options: &Options) -> (String, Result<(), Failure>) {
    let mut output = String::new();
    let result = isolation::run(&Spec::parse(text).unwrap(), options, |piece| output.push_str(piece)).await;
    (output, result)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_output_is_that_of_isolationtester() {
    for name in ["waits", "safe-snapshot", "write-skew", "timers"] {
        assert_eq!(
            run(&file(&format!("{name}.spec")), &options()).await,
            (file(&format!("{name}.out")), Ok(()))
        );
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_step_that_never_ends_and_a_failing_setup_name_their_line() {
    let hasty = Options { statement_timeout: Duration::from_secs(1), ..options() };
    let stuck = "session a step hold { select pg_advisory_lock(1) }\nsession b step want { select pg_advisory_lock(1) }";
    let (output, result) = run(stuck, &hasty).await;
    assert!(output.ends_with("<waiting ...>\n"), "{output}");
    assert!(
        matches!(result, Err(Failure::Script(error)) if error.line == 2 && error.message.contains("step want was cancelled"))
    );
    let (_, result) = run("setup {\nselect 1;\nselec 2 }\nsession a step s { select 1 }", &options()).await;
    assert!(
        matches!(result, Err(Failure::Script(error)) if error.line == 3 && error.message.contains("setup failed"))
    );
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn check_compares_a_spec_with_its_serial_orders_also_where_it_blocks() {
    let skew = file("write-skew.spec");
    assert_eq!(check(&skew, Database::Postgres).await.verdict, Verdict::Broken);
    let serializable = check(&skew.replace("repeatable read", "serializable"), Database::Postgres).await;
    assert_eq!((serializable.verdict, serializable.errors[0].code.as_str()), (Verdict::Holds, "40001"));
    assert_eq!(check(&file("safe-snapshot.spec"), Database::Postgres).await.verdict, Verdict::Holds);
}
