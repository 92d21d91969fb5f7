//! Compares our answer to TLS settings with psql's: we connect where it does, and never with less protection.

use std::process::Command;

use lab_runner::backends::store::postgres::resolve_url;
use sqlx::{Connection, PgConnection};

use crate::harness::{Server, certificates, path};

const IS_ENCRYPTED: &str = "select ssl from pg_stat_ssl where pid = pg_backend_pid()";
/// The variable that passes a URL to [`client`].
const URL_VARIABLE: &str = "INTERLEAVE_TEST_CLIENT_URL";

/// A host with a query, and environment variables. `CA` is the server's CA and `WRONG` is another. `CA_HOME` and
/// `WRONG_HOME` are home folders with those as `.postgresql/root.crt`.
const CASES: &[(&str, &str)] = &[
    ("localhost?", ""),
    ("localhost?sslmode=disable", ""),
    ("localhost?sslmode=allow", ""),
    ("localhost?sslmode=require", ""),
    ("localhost?ssl=true", "PGSSLMODE=disable"),
    ("localhost?sslMode=verify-full", ""),
    ("localhost?ssl_mode=require", ""),
    ("localhost?sslmode=verify-ca", ""),
    ("localhost?sslmode=verify-full", ""),
    ("localhost?sslmode=verify-full&sslrootcert={CA}", ""),
    ("127.0.0.1?sslmode=verify-full&sslrootcert={CA}", ""),
    ("127.0.0.1?sslmode=verify-ca&sslrootcert={CA}", ""),
    ("localhost?sslmode=require&sslrootcert={WRONG}", ""),
    ("localhost?sslrootcert={CA}", ""),
    ("localhost?sslrootcert={WRONG}", ""),
    // The shop trusts the server's CA, but the user has named another.
    ("localhost?sslmode=verify-ca&sslrootcert={WRONG}", "SSL_CERT_FILE={CA}"),
    ("localhost?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert={CA}", ""),
    ("db.invalid?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert={CA}", ""),
    ("db.invalid?sslmode=verify-ca&sslrootcert={CA}", "PGHOSTADDR=127.0.0.1"),
    ("localhost?sslmode=require", "PGSSLROOTCERT={WRONG}"),
    ("localhost?sslmode=require", "PGSSLROOTCERT={CA}"),
    ("localhost?sslmode=require&sslrootcert={CA}", "PGSSLROOTCERT={WRONG}"),
    ("localhost?", "PGSSLMODE=require PGSSLROOTCERT={WRONG}"),
    ("localhost?", "PGSSLMODE=verify-full PGSSLROOTCERT={CA}"),
    ("localhost?", "PGSSLROOTCERT=/no/such/file"),
    ("localhost?", "PGSSLMODE=allow"),
    ("localhost?", "PGSSLMODE=require"),
    ("localhost?", "PGSSLMODE=verify_full"),
    ("localhost?sslmode=prefer", "PGSSLMODE=verify_full"),
    ("localhost?", "PGREQUIRESSL=1"),
    ("localhost?", "PGCHANNELBINDING=require"),
    ("localhost?", "PGCHANNELBINDING=requrie"),
    ("localhost?", "PGCHANNELBINDING=prefer"),
    ("localhost?", "PGGSSENCMODE=require"),
    ("localhost?ssl_min_protocol_version=TLSv1.2", ""),
    ("localhost?sslmode=require", "HOME={WRONG_HOME}"),
    ("localhost?sslmode=verify-full", "HOME={CA_HOME}"),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Refused,
    Plaintext,
    Encrypted,
}

/// Runs a client in an empty environment with these variables, and reads the `t` or `f` that it prints.
fn outcome(command: &mut Command, variables: &str) -> Outcome {
    let variables = variables.split_whitespace().filter_map(|variable| variable.split_once('='));
    let output = command.env("HOME", "/no/such/folder").envs(variables).output().expect("the client starts");
    let printed = |value: &str| String::from_utf8_lossy(&output.stdout).lines().any(|line| line == value);
    match (printed("t"), printed("f")) {
        (true, _) => Outcome::Encrypted,
        (_, true) => Outcome::Plaintext,
        _ => Outcome::Refused,
    }
}

/// Connects to the URL in [`URL_VARIABLE`]. The other tests run this as a child process, to give it an environment.
#[tokio::test]
#[ignore = "only a child process of the other tests"]
async fn client() {
    let Ok(url) = std::env::var(URL_VARIABLE) else { return };
    let options = resolve_url(&url).await.expect("the URL resolves");
    let mut connection = PgConnection::connect_with(&options).await.expect("a connection");
    let is_encrypted: bool =
        sqlx::query_scalar(IS_ENCRYPTED).fetch_one(&mut connection).await.expect("a row");
    println!("\n{}", if is_encrypted { "t" } else { "f" });
}

fn compare(offers_tls: bool, variables: &[(&str, &str)]) {
    let (ours, other, psql) = (certificates(), certificates(), test_support::psql());
    for home in [&ours, &other] {
        std::fs::create_dir(path(home, ".postgresql")).expect("a folder");
        std::fs::copy(path(home, "ca.pem"), path(home, ".postgresql/root.crt")).expect("a copy");
    }
    let folder = path(&ours, "");
    let variables: Vec<_> =
        variables.iter().copied().chain(offers_tls.then_some(("PG_TLS", &*folder))).collect();
    let server = Server::start("postgres", &variables);
    let fill = |text: &str| {
        let text = text.replace("{CA}", &path(&ours, "ca.pem")).replace("{WRONG}", &path(&other, "ca.pem"));
        text.replace("{CA_HOME}", &folder).replace("{WRONG_HOME}", &path(&other, ""))
    };
    let (mut differences, mut connections) = (Vec::new(), 0);
    for (address, variables) in CASES {
        let address = fill(address).replacen('?', &format!(":{}/postgres?", server.port), 1);
        let (url, variables) = (format!("postgres://{}@{address}", server.login()), fill(variables));
        let expected =
            outcome(Command::new(&psql).env_clear().args(["-XAtwc", IS_ENCRYPTED, &url]), &variables);
        let mut client = Command::new(std::env::current_exe().expect("this program"));
        client.env_clear().env(URL_VARIABLE, &url).args([
            "--exact",
            "tls::client",
            "--ignored",
            "--nocapture",
        ]);
        let found = outcome(&mut client, &variables);
        if (found == Outcome::Refused) != (expected == Outcome::Refused) || found < expected {
            differences.push(format!("{address} {variables}: psql {expected:?}, we {found:?}"));
        }
        connections += usize::from(expected != Outcome::Refused);
    }
    assert!(differences.is_empty(), "{differences:#?}");
    assert!(0 < connections && connections < CASES.len(), "psql connected {connections} times");
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn like_psql_where_tls_is_required() {
    compare(true, &[]);
}

#[test]
#[ignore = "slow: ./dev test full rust"]
fn like_psql_where_tls_is_optional() {
    compare(true, &[("PG_PLAINTEXT", "1")]);
}

#[test]
#[ignore = "slow: ./dev test full rust"]
fn like_psql_where_tls_is_off() {
    compare(false, &[]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn scripts_get_the_same_checks() {
    let (ours, other) = (certificates(), certificates());
    let server = Server::start("postgres", &[("PG_TLS", &path(&ours, ""))]);
    for (host, mode, ca, connects) in [
        ("localhost", "verify-full", &ours, true),
        ("db.invalid", "verify-full", &ours, false),
        ("db.invalid", "verify-ca", &ours, true),
        ("localhost", "require", &other, false),
    ] {
        let query = format!("hostaddr=127.0.0.1&sslmode={mode}&sslrootcert={}", path(ca, "ca.pem"));
        let url = format!("postgres://{}@{host}:{}/postgres?{query}", server.login(), server.port);
        let options = sql_check::Options { postgres: Some(url), ..sql_check::Options::default() };
        let probed = sql_check::probe(sql_check::Database::Postgres, &options).await;
        assert_eq!(probed.is_ok(), connects, "{host} {mode}: {probed:?}");
    }
}
