//! Tests how other databases are found, redirected and recognised.

use std::fs;

use proptest::prelude::*;

use super::*;

fn pairs(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
    pairs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect()
}

/// Creates a repository with `files`, and searches it for database variables from its folder `tests`.
fn find(files: &[(&str, &[u8])], own_env: &[(&str, &str)], inherited: &[(&str, &str)]) -> OtherDatabases {
    let outer = tempfile::tempdir().unwrap();
    let root = outer.path().join("project");
    for folder in [".git", "tests/.env.d", "prisma"] {
        fs::create_dir_all(root.join(folder)).unwrap();
    }
    for (name, bytes) in files.iter() {
        fs::write(root.join(name), bytes).unwrap();
    }
    let own_env = pairs(own_env);
    OtherDatabases::among(&dotenv::settings(&[&root.join("tests")], &own_env, pairs(inherited)))
}

fn in_file(text: &str) -> OtherDatabases {
    find(&[("tests/.env", text.as_bytes())], &[], &[])
}

fn scratch() -> Scratch {
    Scratch {
        host: "127.0.0.1".into(),
        port: 7,
        name: "s".into(),
        user: "u".into(),
        password: "p".into(),
        kept_names: Vec::new(),
    }
}

/// The rewritten variables as `NAME=value` text, without the suffix that the first address's password gets.
fn redirected(others: &OtherDatabases) -> String {
    others
        .redirect_for(&scratch(), &[])
        .iter()
        .map(|(name, value)| format!("{name}={value}"))
        .collect::<Vec<_>>()
        .join(" ")
        .replace("p0", "p")
}

fn tcp(address: &str) -> Peer {
    Peer::Tcp(address.parse().unwrap())
}

#[test]
fn an_address_keeps_its_flavour_and_harmless_parameters() {
    for (given, expected) in [
        ("postgres://a:b@db/dev", "postgres://u:p@127.0.0.1:7/s"),
        ("postgresql://a:b@db/dev?schema=shop&sslmode=require", "postgresql://u:p@127.0.0.1:7/s?schema=shop"),
        ("postgresql+asyncpg://a:p@s/s?#@db/dev?ssl=true", "postgresql+asyncpg://u:p@127.0.0.1:7/s"),
        ("postgresql:///dev?host=/run/db&user=a@b", "postgresql://u:p@127.0.0.1:7/s"),
        ("postgres://db/dev?sslmode=disable", "postgres://u:p@127.0.0.1:7/s?sslmode=disable"),
        ("db+postgresql://db/dev", "db+postgresql://u:p@127.0.0.1:7/s"),
        ("r2dbc:pool:postgresql://db/dev", "r2dbc:pool:postgresql://u:p@127.0.0.1:7/s"),
        ("jdbc:postgresql:dev", "jdbc:postgresql://127.0.0.1:7/s?user=u&password=p"),
        (
            "-Durl=jdbc:postgresql://db/dev?user=a -Xmx1g",
            "-Durl=jdbc:postgresql://127.0.0.1:7/s?user=u&password=p -Xmx1g",
        ),
        ("pg://a/x,pg://b/y", "pg://u:p@127.0.0.1:7/s,pg://u:p@127.0.0.1:7/s"),
        (
            "dbname = dev password='a b' options='-c x=1'",
            "host=127.0.0.1 port=7 dbname=s user=u password=p options='-c x=1'",
        ),
        ("pgsql:host=db;dbname=dev", "pgsql:host=127.0.0.1;port=7;dbname=s;user=u;password=p"),
        (
            "Host=db;Database=dev;Username=a;SSL Mode=Require",
            "Host=127.0.0.1;Port=7;Database=s;Username=u;Password=p",
        ),
    ] {
        assert_eq!(redirected(&find(&[], &[], &[("A", given)])), format!("A={expected}"));
    }
}

#[test]
fn other_settings_stay() {
    let others = in_file(
        "A=mysql://db/dev\nB=https://postgres.example/a\nC=Server=db;Database=dev\n# D=postgres://db/dev\nPORT=5432\n\
         REDIS_HOST=localhost\nDB_CONNECTION=mysql\nDB_HOST=localhost\nINTERLEAVE_ENGINE=postgres=postgres://db\nPGP_KEY=1",
    );
    assert_eq!(redirected(&others), "");
    assert_eq!(others.notice(), None);
    assert_eq!(others.server_of(&tcp("127.0.0.1:5432")), None);
}

#[test]
fn files_are_read_as_people_save_them() {
    let utf16: Vec<_> = "\u{feff}A=postgres://db/dev\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [
        "\u{feff}A=postgres://db/dev\r\nB=1\r\n".as_bytes(),
        b"  export\tA = 'postgres://db/dev' # mine",
        b"B=caf\xe9\rA=postgres://db/dev # mine\r",
        b"B=\"never closed\nA=\"postgres://db/dev\"",
        b"A: `postgres://db/dev`",
        b"A=${KIND}://$HOST/dev\nKIND=postgres\nHOST=db",
        b"A=${A:-${B:-postgres://db/dev}}",
        b"B=$C$C\nC=$B$B\nA=postgres://db/dev",
        &utf16,
    ] {
        let others = find(&[(".env", bytes)], &[], &[]);
        assert_eq!(
            redirected(&others),
            "A=postgres://u:p@127.0.0.1:7/s",
            "{}",
            String::from_utf8_lossy(bytes)
        );
    }
}

#[test]
fn the_notice_names_variables_and_files_up_to_the_root() {
    let files: [(&str, &[u8]); 4] = [
        ("tests/.env.local", b"A=postgres://a:secret@db/dev"),
        (".env", b"B=postgres://db/dev\nDIRECT_URL=${B}"),
        ("prisma/.env", b"C=postgres://db/dev"),
        ("../.env", b"OUTSIDE=postgres://db/dev"),
    ];
    let notice = find(&files, &[("D", "postgres://db/dev")], &[("E", "postgres://db/dev")]).notice().unwrap();
    let lists = "D in the test file; E in the environment; DIRECT_URL, B in ../.env; C in ../prisma/.env; A in .env.local.";
    assert!(notice.ends_with(lists), "{notice}");
}

#[test]
fn split_settings_are_redirected_if_they_name_postgres() {
    let all = "DB_HOST=127.0.0.1 DB_NAME=s DB_PASSWORD=p DB_PORT=7 DB_USER=u";
    for (text, expected) in [
        ("DB_HOST=db\nDB_PORT=5432", all),
        ("DB_HOST=db\nDB_ENGINE=django.db.backends.postgresql", all),
        ("DB_HOST=db\nDB_USER=postgres", all),
        ("DB_HOST=db\nDB_PORT=3306", ""),
        ("DB_HOST=db", ""),
        (
            "POSTGRES_SERVER=db\nPOSTGRES_SSL_MODE=require",
            "POSTGRES_DB=s POSTGRES_PASSWORD=p POSTGRES_PORT=7 POSTGRES_SERVER=127.0.0.1 POSTGRES_SSL_MODE=disable \
             POSTGRES_USER=u",
        ),
        (
            "X_DATASOURCE_URL=r2dbc:postgresql://db\nX_DATASOURCE_USERNAME=a",
            "X_DATASOURCE_URL=r2dbc:postgresql://u:p@127.0.0.1:7/s X_DATASOURCE_USERNAME=u",
        ),
    ] {
        assert_eq!(redirected(&in_file(text)), expected, "{text}");
    }
}

#[test]
fn what_the_test_file_points_at_the_scratch_database_stays() {
    let own_env =
        [("A", "{{database_url}}?pool=1"), ("PG_HOST", "localhost"), ("PG_PORT", "{{database_port}}")];
    let others = find(&[(".env", b"A=postgres://127.0.0.1:6000/dev")], &own_env, &[]);
    assert_eq!(others.redirect_for(&scratch(), &pairs(&own_env)), []);
    assert_eq!(others.redirect_for(&scratch(), &[]), pairs(&[("A", "postgres://u:p0@127.0.0.1:7/s")]));
    assert_eq!(others.server_of(&tcp("127.0.0.1:6000")).unwrap(), "A in ../.env");
    assert_eq!(others.server_of(&tcp("127.0.0.1:5432")), None);
}

#[test]
fn a_connection_to_a_known_server_is_named() {
    let unix = |path: &str| Peer::Unix(path.into());
    for (text, peer, is_known) in [
        ("A=postgres://a:b@localhost:6000/dev", tcp("[::1]:6000"), true),
        ("A=postgres://a:b@localhost:6000/dev", tcp("127.0.0.1:5432"), false),
        ("A=postgres://localhost:6000,[::1]:6001/dev", tcp("127.0.0.1:6001"), true),
        ("A=postgres://127.1:6000/dev", tcp("127.0.0.1:6000"), true),
        ("A=postgres:///dev", tcp("127.0.0.1:5432"), true),
        ("A=postgres:///dev", unix("/var/run/postgresql/.s.PGSQL.5432"), true),
        ("A=postgres://%2Fdata/dev", unix("/data/.s.PGSQL.5432"), true),
        ("A=postgres:///dev?host=/data&port=6000", unix("/data/.s.PGSQL.6000"), true),
        ("A=postgres:///dev?host=/data", tcp("127.0.0.1:5432"), false),
        ("A=host=localhost port=6000 dbname=dev", tcp("127.0.0.1:6000"), true),
        ("PGDATABASE=dev", unix("/tmp/.s.PGSQL.5432"), true),
        ("DB_HOST=localhost", tcp("127.0.0.1:5432"), true),
    ] {
        let expected = is_known.then(|| format!("{} in .env", text.split('=').next().unwrap()));
        assert_eq!(in_file(text).server_of(&peer), expected, "{text}");
    }
    let mut others = in_file("");
    others.add_server("postgres://admin@127.0.0.1:6000", "--engine");
    assert_eq!(others.server_of(&tcp("127.0.0.1:6000")).unwrap(), "--engine");
    assert_eq!(others.notice(), None);
}

proptest! {
    #[test]
    fn a_redirected_url_names_only_the_scratch_server(rest in "([a:/@?=&,;'$ é{}]|pg://|host=){0,16}") {
        let value = format!("postgres://{rest}");
        let servers = address::servers(&address::redirect(&value, &scratch())).unwrap();
        prop_assert!(servers[0].is(&tcp("127.0.0.1:7")), "{}", value);
    }
}

#[test]
fn each_address_gets_a_password_of_its_own() {
    let others =
        in_file("DATABASE_URL=pg://a/shop\nLOCKS=pg://b/shop\nOTHER=host=a dbname=audit\nSAME=pg://a/shop");
    let redirected = others.redirect_for(&scratch(), &[]);
    let [main, locks, other, same] = &redirected[..] else { panic!("{redirected:?}") };
    assert_eq!(main.1, "pg://u:p@127.0.0.1:7/s");
    assert_eq!(same.1, main.1);
    assert_ne!(locks.1, main.1);
    assert!(!other.1.ends_with("password=p"), "{other:?}");
}

#[test]
fn split_settings_of_different_databases_are_known_to_be_merged() {
    let merged = |name: &str| {
        in_file(&format!("DB_PORT=5432\nDB_NAME=shop\nLOCK_DB_PORT=5432\nLOCK_DB_NAME={name}"))
            .merged_variables()
    };
    assert_eq!(merged("audit").as_deref(), Some("LOCK_DB_NAME and DB_NAME"));
    assert_eq!(merged("shop"), None);
}
