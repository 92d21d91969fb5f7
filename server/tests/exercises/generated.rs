//! Generated scripts and handlers, as a guest could send them: each gives a result or a fault, and soon.
//!
//! `INTERLEAVE_FUZZ_SECONDS` makes each test go on for that long. Run it under `ulimit -v` to cap its memory.

use std::time::{Duration, Instant};

use server::exercises::Library;
use sql_check::{Failure, Options, Script};

const CASES_DEFAULT: u64 = 30;
const TIME_LIMIT: Duration = Duration::from_secs(1);
/// A case that outlasts its time limit by this much has work that cannot be cancelled.
const PATIENCE: Duration = Duration::from_secs(60);

const OPERANDS: &str = ":a|:a|:a|:b|:ROW_COUNT|:ERROR|:SQLSTATE|1|0|-1|1.5|1e1999|1e-1999|\
    170141183460469231731687303715884105727|null|true|'xx'|'é'|''|'2024-02-30'|'999999999999 years'|'23505'";
const OPERATORS: [&str; 14] =
    ["||", "||", "||", "*", "+", "-", "/", "%", "=", "<", "and", "or", "between 1 and", "in (1, :b) ="];
/// `{}` stands for an expression.
const LINES: [&str; 21] = [
    "\\set a {}",
    "\\set a {}",
    "\\set b {}",
    "\\set a :a || {}",
    "\\set b :b * :b",
    "\\if {}\n\\set a :a || :a\n\\elif {}\n\\retry\n\\endif",
    "select {} as a, {} as b \\gset",
    "select {} as :a, * from account \\gset p_",
    "select zeroblob(900000) as a \\gset",
    "select hex(:a) || quote(:a) as a \\gset",
    "select printf('%.*c', 1000000, :a) as b \\gset",
    "select group_concat(:a) from account, account a, account b, account c;",
    "select json_extract('1', :a);\n\\if :ERROR\n\\endif",
    "with recursive r(v) as (select :a union all select v || v from r) select count(*) from r;",
    "select case when unixepoch() - {} > balance then datetime('now', :a) end as b from account limit 1 \\gset",
    "update account set balance = {} where id = 1;",
    "update account set balance = balance || balance;",
    "insert into account (balance) select :a from account;",
    "delete from account where id = (select id from account order by 1 desc limit 1);",
    "begin;\nupdate account set (id, balance) = (id, unixepoch() + {});\ncommit;",
    "savepoint s;\nselect {};\nrelease s;",
];
const NOISE: &str =
    "(|)|;|,|'|\\|:|\n|case|end|set|into|=|.|order by|insert|max(|-- @assume |\\i f|\n-- @file f\n";

/// Knuth's linear congruential generator, so that a case follows from its seed.
struct Generator(u64);

impl Generator {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    fn pick<'a>(&mut self, items: &[&'a str]) -> &'a str {
        items[self.below(items.len())]
    }

    /// Mostly 1, and sometimes enough to make anything that doubles too large.
    fn repetitions(&mut self) -> usize {
        if self.below(5) == 0 { 1 + self.below(45) } else { 1 }
    }

    fn expression(&mut self) -> String {
        let operands: Vec<&str> = OPERANDS.split('|').collect();
        let mut text = self.pick(&operands).to_owned();
        for _ in 0..self.below(3) {
            let link = format!(" {} {}", self.pick(&OPERATORS), self.pick(&operands));
            let depth = if self.below(8) == 0 { self.below(12) } else { 0 };
            text = format!(
                "{}{text}{}{}",
                "(".repeat(depth),
                ")".repeat(depth),
                link.repeat(self.repetitions())
            );
        }
        text
    }

    fn lines(&mut self, templates: &[&str]) -> String {
        let mut text = "\\set a 12\n\\set b 1.5\n".to_owned();
        for _ in 0..=self.below(4) {
            let line =
                self.pick(templates).replacen("{}", &self.expression(), 1).replace("{}", &self.expression());
            text += &format!("{line}\n").repeat(self.repetitions());
        }
        if self.below(6) == 0 {
            let noise: Vec<&str> = NOISE.split('|').collect();
            let at = text.floor_char_boundary(self.below(text.len()));
            text.insert_str(at, &format!(" {} ", self.pick(&noise)).repeat(self.repetitions()));
        }
        text
    }
}

/// Gives `run` one seed after another. A panic on a script's thread comes back as a failure of the engine.
async fn fuzz(run: impl AsyncFn(&mut Generator, &Options) -> Result<(), Failure>) {
    let seconds = std::env::var("INTERLEAVE_FUZZ_SECONDS").map_or(0, |seconds| seconds.parse().unwrap());
    let options =
        Options { untrusted: true, max_runs: 3, time_limit: Some(TIME_LIMIT), ..Options::default() };
    let (started, mut seed, mut results) = (Instant::now(), 0, 0);
    while seed < CASES_DEFAULT || started.elapsed().as_secs() < seconds {
        seed += 1;
        let case_started = Instant::now();
        let result = run(&mut Generator(seed), &options).await;
        assert!(!matches!(result, Err(Failure::Engine(_))), "seed {seed}: {result:?}");
        assert!(case_started.elapsed() < PATIENCE, "seed {seed} took {:?}", case_started.elapsed());
        results += u64::from(result.is_ok());
    }
    assert!(results > 0, "no case ran to its end");
    println!("{seed} cases, {results} with a verdict");
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn a_generated_script_gives_a_verdict_or_a_fault() {
    fuzz(async |generator, options| {
        let constants = if generator.below(3) == 0 { generator.lines(&LINES[..5]) } else { String::new() };
        let invariant = generator.pick(&["", "-- @invariant rows\nselect count(*) > 0 from account"]);
        let text = format!(
            "{constants}-- @setup
            create table account (id integer primary key, balance);
            insert into account values (1, 1), (2, 2);
            -- @session a x2 retry 2\n{}select 1;\n{invariant}",
            generator.lines(&LINES)
        );
        sql_check::check(&Script::parse(&text, None)?, options, |_| ()).await.map(drop)
    })
    .await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn a_generated_handler_gives_a_grade_or_a_fault() {
    let library = Library::default();
    let exercise = library.get("lost-update").unwrap();
    fuzz(async |generator, options| {
        let handler = exercise.handler(&generator.lines(&LINES))?;
        exercise.grade(&handler, options).await.map(drop)
    })
    .await;
}
