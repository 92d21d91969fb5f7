//! Scripts of ordinary SQL that are easy to judge wrongly. `verdicts/expected.tsv` has each one's flags, its acceptable
//! exit codes, a pattern for the output, and the reason. The fast tier checks a sample.

use std::path::Path;

/// What is wrong with the result of one line of the table.
fn mismatch(folder: &Path, line: &str) -> Option<String> {
    let [name, flags, codes, pattern, _] = line.split('\t').collect::<Vec<_>>()[..] else { panic!("{line}") };
    let mut command = test_support::program(env!("CARGO_BIN_EXE_interleave"));
    command
        .arg("check")
        .arg(folder.join(name))
        .args(flags.split_whitespace())
        .args(["--statement-timeout", "60"]);
    // A script that names no database is about the default, which a server would replace.
    if std::fs::read_to_string(folder.join(name)).expect("the script exists").contains("@database") {
        let engine = |name: &str| format!("{name}={}", test_support::SharedServer::named(name).url());
        command.env("INTERLEAVE_ENGINE", ["postgres", "mysql"].map(engine).join(","));
    }
    let output = command.output().expect("the program starts");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let code = output.status.code().expect("the program exits").to_string();
    let is_right = codes.split(',').any(|expected| expected == code)
        && regex::Regex::new(&format!("(?i){pattern}")).expect("a valid pattern").is_match(&text);
    (!is_right).then(|| format!("{line}\nexit code {code}:\n{text}"))
}

#[test]
#[ignore = "needs MariaDB: ./dev test more"]
fn every_script_has_its_expected_result() {
    const THREADS: usize = 3;
    const FAST_STRIDE: usize = 4;
    let folder = &Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/verdicts");
    let table = std::fs::read_to_string(folder.join("expected.tsv")).unwrap();
    let lines = table.lines().skip(1).collect::<Vec<_>>();
    assert_eq!(lines.len() + 1, std::fs::read_dir(folder).unwrap().count(), "every script is listed");
    let is_full = test_support::is_full_tier();
    let lines = &lines.into_iter().step_by(if is_full { 1 } else { FAST_STRIDE }).collect::<Vec<_>>();
    let wrong: Vec<String> = std::thread::scope(|scope| {
        let share =
            |first| lines.iter().skip(first).step_by(THREADS).filter_map(|line| mismatch(folder, line));
        let threads: Vec<_> =
            (0..THREADS).map(|first| scope.spawn(move || share(first).collect::<Vec<_>>())).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
