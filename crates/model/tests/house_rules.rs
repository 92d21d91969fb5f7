//! Checks the rules that clippy does not have, by reading the sources as text: headers, imports, registries and paths.

use std::fs;
use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("the repository's root")
}

/// Returns the path from the root and the text of every file below `folder` whose name ends with `ending`.
fn files(folder: &str, ending: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display())) {
            let path = entry.expect("readable").path();
            let name = path.file_name().expect("named").to_string_lossy().into_owned();
            if path.is_dir() && !["target", "node_modules", ".git", "test-results"].contains(&name.as_str()) {
                folders.push(path);
            } else if name.ends_with(ending) {
                let shown = path.strip_prefix(root()).expect("below the root").to_string_lossy().into_owned();
                found.push((shown, fs::read_to_string(&path).expect("a text")));
            }
        }
    }
    found.sort();
    found
}

/// Returns the workspace's Rust files, except for these tests, which quote what they forbid.
fn sources() -> Vec<(String, String)> {
    let all = ["app", "server", "crates"].into_iter().flat_map(|folder| files(folder, ".rs"));
    all.filter(|(path, _)| !path.contains("house_rules")).collect()
}

fn assert_none(violations: Vec<String>) {
    assert!(violations.is_empty(), "\n{}", violations.join("\n"));
}

#[test]
fn every_source_has_a_header() {
    let undocumented = |(path, text): &(String, String)| (!text.starts_with("//! ")).then(|| path.clone());
    assert_none(sources().iter().filter_map(undocumented).collect());
}

/// Returns a message for each `banned` text in a source whose path starts with `prefix`.
fn banned_uses(prefix: &str, banned: &[&str]) -> Vec<String> {
    let sources: Vec<_> = sources().into_iter().filter(|(path, _)| path.starts_with(prefix)).collect();
    assert!(!sources.is_empty(), "no source starts with {prefix}; has it moved?");
    let mut violations = Vec::new();
    for (path, text) in sources {
        for word in banned.iter().filter(|word| text.contains(**word)) {
            violations.push(format!("{path} uses {word}"));
        }
    }
    violations
}

#[test]
fn lab_uses_no_clock_file_socket_or_task() {
    let banned = ["std::time", "std::fs", "std::net", ".await"];
    assert_none(banned_uses("crates/model/src", &banned));
}

#[test]
fn strategies_use_only_the_bench_and_lab() {
    let banned =
        ["sqlx", "tokio", "crate::backends", "crate::journal", "crate::schedule", "crate::content", "spawn("];
    assert_none(banned_uses("crates/lab-runner/src/strategies/", &banned));
}

/// The folders of strategies, one for each scenario.
const STRATEGIES: [&str; 8] =
    ["anomalies", "checkout", "order_placed", "order_status", "payments", "shop", "stock", "transfer"];

#[test]
fn scenarios_import_no_strategy() {
    let banned = STRATEGIES.map(|folder| format!("strategies::{folder}"));
    let banned: Vec<&str> = banned.iter().map(String::as_str).collect();
    assert_none(banned_uses("crates/lab-runner/src/content/scenarios/", &banned));
}

#[test]
fn only_adapters_use_drivers() {
    let adapters = [
        "crates/lab-runner/src/backends/store/",
        "crates/lab-runner/src/backends/broker/nats",
        "crates/lab-runner/src/backends/locks/",
        "crates/lab-runner/src/journal",
        "crates/lab-runner/src/lib.rs",
    ];
    let drivers = ["sqlx::", "rusqlite::", "async_nats::", "openraft::", "zookeeper_client::"];
    let violations = banned_uses("crates/lab-runner/src", &drivers);
    assert_none(
        violations
            .into_iter()
            .filter(|line| !adapters.iter().any(|allowed| line.starts_with(allowed)))
            .collect(),
    );
}

/// Returns the names of the source files directly in a folder.
fn names_in(folder: &str) -> impl Iterator<Item = String> + use<> {
    let files = fs::read_dir(root().join(folder)).expect("the folder is there");
    let paths = files.filter_map(|entry| Some(entry.ok()?.path()));
    paths
        .filter(|path| path.is_file())
        .filter_map(|path| Some(path.file_stem()?.to_string_lossy().into_owned()))
}

#[test]
fn every_strategy_scenario_and_check_is_registered() {
    let strategies = |folder: &str| {
        let path = format!("crates/lab-runner/src/strategies/{folder}");
        (path.clone(), format!("{path}.rs"), "    {},")
    };
    let in_files = |folder: &str, line: &'static str| (folder.to_owned(), format!("{folder}.rs"), line);
    let mut registries = STRATEGIES.map(strategies).to_vec();
    registries.extend([
        in_files("crates/lab-runner/src/strategies", "{}::ALL"),
        in_files("crates/lab-runner/src/content/scenarios", "&{}::SCENARIO"),
        in_files("crates/model/src/checks", "&{}::CHECK"),
    ]);
    let mut violations = Vec::new();
    for (folder, registry, line) in registries {
        let text = fs::read_to_string(root().join(&registry)).expect("the registry is there");
        // These modules hold shared code and register nothing.
        let shared = [
            "about",
            "registry",
            "accounts",
            "acts",
            "charges",
            "checkouts",
            "dependencies",
            "history",
            "mail",
            "meter",
            "shipments",
            "acting",
            "setting_builder",
        ];
        for name in names_in(&folder).filter(|name| !shared.contains(&name.as_str())) {
            if !text.contains(&line.replace("{}", &name)) {
                violations.push(format!("{folder}/{name}.rs is not in {registry}"));
            }
        }
    }
    assert_none(violations);
}

#[test]
fn paths_in_documents_exist() {
    let mut violations = Vec::new();
    // The changelog may name files that no longer exist.
    for (document, text) in files("", ".md").into_iter().filter(|(path, _)| path != "CHANGELOG.md") {
        // Every second piece between backticks is code.
        for code in text.split('`').skip(1).step_by(2) {
            let looks_like_a_path = code.contains('/')
                && ["app/", "server/", "crates/", "style/", "public/", "end2end/", ".ci/"]
                    .iter()
                    .any(|top| code.starts_with(top))
                && !code.contains([' ', '*', '{', '<']);
            if looks_like_a_path && !root().join(code).exists() {
                violations.push(format!("{document} names {code}"));
            }
        }
    }
    assert_none(violations);
}

/// With `:has()` on these containers, the browser would recompute every style on the page for each new entry.
#[test]
fn run_containers_use_no_has_selector() {
    let mut violations = Vec::new();
    for (path, text) in files("style", ".css") {
        for (number, line) in text.lines().enumerate() {
            if [".workbench:", ".run-page:", ".screen:"].iter().any(|holder| {
                line.split(holder)
                    .skip(1)
                    .any(|rest| rest.starts_with("has(") || rest.starts_with("not(:has("))
            }) {
                violations.push(format!("{path}:{}: {}", number + 1, line.trim()));
            }
        }
    }
    assert_none(violations);
}

/// The builder's fallback for Safari before 17.5 sets these properties on `:root`, and reaches no other use.
#[test]
fn light_dark_is_only_a_custom_property_of_the_root() {
    let mut violations = Vec::new();
    for (path, text) in files("style", ".css") {
        let mut is_in_root = false;
        for (number, line) in text.lines().enumerate() {
            if line.contains(['{', '}']) {
                is_in_root = line == ":root {";
            }
            let is_property = line.trim_start().starts_with("--") && line.contains(": light-dark(");
            let has_fallback = is_in_root && is_property;
            if line.contains("light-dark(") && !has_fallback {
                violations.push(format!("{path}:{}: {}", number + 1, line.trim()));
            }
        }
    }
    assert_none(violations);
}

/// The rule is for the sources, because the plain pages and the reports embed their style sheets without the builder.
#[test]
fn styles_have_the_forms_that_safari_needs() {
    let mut violations = Vec::new();
    for (path, text) in ["style", "server/src"].into_iter().flat_map(|folder| files(folder, ".css")) {
        if text.matches(" user-select:").count() > text.matches("-webkit-user-select:").count() {
            violations.push(format!("{path}: put -webkit-user-select before each user-select"));
        }
        let mut decorations = text.split("text-decoration: ").skip(1).filter_map(|rest| rest.split_once(';'));
        if decorations.any(|(value, _)| value.contains(' ')) {
            violations.push(format!("{path}: write text-decoration-line, -style and -color separately"));
        }
    }
    assert_none(violations);
}
