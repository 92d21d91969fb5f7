//! Tests the file that `--init` writes for a compose project.

use std::fs;
use std::process::Command;

use service_test::TestFile;

use super::*;
use crate::init::render;

type Files<'a> = &'a [(&'a str, &'a str)];

const GO_MAIN: &str = "package main\nfunc main() { http.ListenAndServe(os.Getenv(\"PORT\"), nil) }";
const NODE: &str = r#"{"scripts": {"start": "node a.js"}, "dependencies": {"pg": "8"}}"#;

struct Written {
    system: System,
    text: String,
}

impl Written {
    fn process(&self, name: &str) -> &Process {
        self.system.processes.iter().find(|process| process.name == name).expect(&self.text)
    }

    fn env(&self, process: &str, name: &str) -> &str {
        self.process(process).env.get(name).expect(&self.text)
    }

    fn databases(&self) -> Vec<&str> {
        self.system.databases.iter().map(|store| &*store.name).collect()
    }

    fn assert_has(&self, parts: &[&str]) {
        parts.iter().for_each(|part| assert!(self.text.contains(part), "{part}\n{}", self.text));
    }
}

/// What it writes must be a test file. The error has its place.
fn try_init(files: Files<'_>) -> Result<Option<Written>, String> {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().canonicalize().unwrap();
    for (name, text) in files {
        fs::create_dir_all(files::parent(&root.join(name))).unwrap();
        fs::write(root.join(name), text).unwrap();
    }
    // A project with a `.gitignore` is a repository, which tracks its other files.
    if root.join(".gitignore").exists() {
        for arguments in [["init", "--quiet"], ["add", "."]] {
            assert!(Command::new("git").args(arguments).current_dir(&root).status().unwrap().success());
        }
    }
    let planned = plan(&Compose::find(&root, Some(&root)).unwrap(), &root, true);
    let system = planned.map_err(|Problem(place, message)| format!("{}: {message}", place.shown(&root)))?;
    Ok(system.map(|system| {
        let text = render::text(&system, "a.toml", &root);
        let read = |path: &Path| fs::read_to_string(path).map_err(|error| error.to_string());
        assert_eq!(TestFile::parse(&text, &root, read).err(), None, "{text}");
        Written { system, text }
    }))
}

fn init(files: Files<'_>) -> Written {
    try_init(files).unwrap().unwrap()
}

const SHOP: &str = r#"
x-common: &common
  KAFKA_BROKERS: kafka:9092,kafka:9093
  LOG_LEVEL: ${LOG_LEVEL:-info}
services:
  db:
    image: postgres:17-alpine
    command: [
      "postgres", "-c", "wal_level=logical"
    ]
    volumes: ["./init.sql:/docker-entrypoint-initdb.d/1.sql:ro"]
  kafka: { image: "apache/kafka:4.0.0" }
  registry: { image: confluentinc/cp-schema-registry }
  mail: { image: axllent/mailpit }
  orders:
    build: { context: ., dockerfile: Dockerfile, args: [PROGRAM=orders] }
    ports: ["127.0.0.1:80:8080/tcp"]
    environment:
      <<: *common
      LOG_LEVEL: debug
      HTTP_ADDR: ":8080"
      DSN: host=db user=shop password=shop dbname=orders
      STOCK_URL: http://warehouse:3000/v1
      MAIL_URL: http://mail:8025/send
      REGISTRY: http://registry:8081
  billing:
    build: { context: ., args: { PROGRAM: billing } }
    env_file: billing.env
    environment:
      - DB_HOST=db
      - DB_NAME=billing
      - REPORTS=postgres://a:b@db/orders?sslmode=require&application_name=r
      - REGION=${REGION}
      - STOCK_ADDR=stock:3000
  stock:
    build: ./stock
    container_name: warehouse
    environment: *common
"#;

fn shop(compose: &str) -> Written {
    let dockerfile = "FROM golang:1.25 AS build\nARG PROGRAM\nWORKDIR /src\nCOPY . .\n\
        RUN CGO_ENABLED=0 \\\n  go build -ldflags '-s -w' -o /out ./cmd/${PROGRAM}\n\
        FROM scratch\nCOPY --from=build /out /app\nENTRYPOINT [\"/app\", \"--verbose\"]";
    init(&[
        ("compose.yaml", compose),
        ("Dockerfile", dockerfile),
        ("go.mod", "module shop"),
        ("cmd/orders/main.go", GO_MAIN),
        ("cmd/billing/main.go", "package main\nfunc main() {}"),
        (
            "billing.env",
            "export DB_USER=shop # ours\r\nDB_NAME=other\r\nSTRIPE_KEY=\"sk_live_1234\"\r\nHOOK=https://a:hunter2@example.com",
        ),
        ("stock/package.json", r#"{"scripts": {"start": "node a.js"}}"#),
        (
            "init.sql",
            "CREATE DATABASE orders;\ncreate database billing;\n\\c orders\ncreate table purchase (id int);\nGRANT ALL\n ON purchase TO shop;\n\\connect billing\ncreate table charge (id int);",
        ),
    ])
}

#[test]
fn each_program_gets_its_command_and_its_database() {
    let shop = shop(SHOP);
    assert_eq!(shop.databases(), ["orders", "billing"]);
    let processes =
        shop.system.processes.iter().map(|one| (&*one.command, one.serves_http, one.database.as_deref()));
    let expected = [
        (".interleave/orders --verbose", true, Some("orders")),
        (".interleave/billing --verbose", false, Some("billing")),
        ("cd stock && npm start", true, None),
    ];
    assert_eq!(Vec::from_iter(processes), expected);
    assert_eq!(shop.system.builds[1], "go build -o .interleave/billing ./cmd/billing");
    let sql = shop.system.databases.iter().map(|store| String::from_iter(store.sql.iter().map(Sql::text)));
    assert_eq!(Vec::from_iter(sql), ["create table purchase (id int);", "create table charge (id int);"]);
}

#[test]
fn addresses_become_placeholders() {
    let shop = shop(SHOP);
    let expected = [
        ("orders", "KAFKA_BROKERS", "{{kafka_brokers}}"),
        ("orders", "LOG_LEVEL", "debug"),
        ("orders", "HTTP_ADDR", ":{{port}}"),
        ("orders", "STOCK_URL", "{{service:stock}}/v1"),
        ("orders", "MAIL_URL", "{{outside}}/send"),
        ("orders", "REGISTRY", "{{schema_registry}}"),
        (
            "orders",
            "DSN",
            "port={{database_port}} host={{database_host}} user={{database_user}} password={{database_password}} dbname={{database_name}}",
        ),
        ("billing", "STOCK_ADDR", "127.0.0.1:{{service_port:stock}}"),
        ("billing", "DB_PORT", "{{database_port}}"),
        ("billing", "DB_USER", "{{database_user}}"),
        (
            "billing",
            "REPORTS",
            "postgres://{{database_user}}:{{database_password}}@{{database_host}}:{{database_port}}/orders?application_name=r",
        ),
        ("stock", "LOG_LEVEL", "info"),
    ];
    for (process, name, value) in expected {
        assert_eq!(shop.env(process, name), value);
    }
    shop.assert_has(&["\n# env.REGION = "]);
}

#[test]
fn secrets_of_env_files_are_not_copied() {
    let shop = shop(SHOP);
    assert_eq!(shop.env("billing", "STRIPE_KEY"), env::NO_SECRET);
    assert!(!shop.text.contains("sk_live") && !shop.text.contains("hunter2"), "{}", shop.text);
}

#[test]
fn only_booleans_and_addresses_that_become_placeholders_leave_a_dotenv() {
    let compose = "services:
  db: { image: postgres }
  mail: { image: axllent/mailpit }
  shop:
    build: .
    command: node a.js --pin ${ADMIN_PIN}
    ports: ['3000:3000']
    env_file: .env
    environment: { LEVEL: '${LOG:-info}', LINK: 'x-${GITHUB_PAT}', RELAY: '${SMTP_HOST}:25' }
  migrate: { build: ., command: npm run migrate, env_file: .env }";
    let dotenv =
        "STRIPE_SK=ZQ1\nGITHUB_PAT=ZQ2\nDB_PW=ZQ3\nADMIN_PIN=4711\nLOG=ZQ4\nSMTP_HOST=ZQ5.example\nDEBUG=true
        CHAT_URL=https://chat.example/ZQ6\nMAIL_URL=http://ann:ZQ7@mail:8025/api/ZQ8?key=ZQ9\nlower=ZQ10
        SHOP_DB=postgres://ann:ZQ/11@db/shop?password=ZQ12\nMONGO=mongodb://ZQ13/a";
    let shop = init(&[
        ("compose.yaml", compose),
        (".env", dotenv),
        ("package.json", NODE),
        ("Dockerfile", "FROM node\nCOPY . ."),
    ]);
    assert!(!shop.text.contains("ZQ") && !shop.text.contains("4711"), "{}", shop.text);
    shop.assert_has(&[
        "\n# env.STRIPE_SK = \"\"",
        "\n# env.CHAT_URL = \"\"",
        "\nenv.DEBUG = \"true\"",
        "\n# env.LEVEL = \"\"",
        "not copied: ADMIN_PIN, CHAT_URL,",
        "\nenv.SHOP_DB = \"{{database_url}}\"",
        "\nenv.MAIL_URL = \"{{outside}}/api/",
        "fill it in",
    ]);
}

const PRIVATE_SHOP: &str = "services:
  shop:
    build: { context: ., args: { BUILT: ZQ1 } }
    command: node a.js --api-key=ZQ2 --region ZQ3 --workers 2
    environment:
      { GITHUB_PAT: ZQ4, LEVEL: ZQ5, DEBUG: 'true', CHAT_URL: 'https://chat.example/ZQ6', MONGO: 'mongodb://a:ZQ7@b/c',
        SHOP_DB: 'postgres://ann:ZQ8@db/shop' }";

#[test]
fn an_override_or_an_untracked_file_is_read_like_a_dotenv() {
    let base = "services:
  db: { image: postgres }
  shop: { build: ., ports: ['3000:3000'], environment: { LEVEL: info } }";
    let project =
        [("package.json", NODE), ("Dockerfile", "FROM node\nCOPY . .\nARG BUILT\nENV BUILT=$BUILT")];
    let including = "include: [{ path: [base.yaml, mine.yaml] }]";
    let variants: [Files<'_>; 2] = [
        &[("compose.yaml", base), ("compose.override.yaml", PRIVATE_SHOP)],
        &[
            ("compose.yaml", including),
            ("base.yaml", base),
            ("mine.yaml", PRIVATE_SHOP),
            (".gitignore", "mine.yaml"),
        ],
    ];
    for files in variants {
        let shop = init(&[&project, files].concat());
        assert!(!shop.text.contains("ZQ") && !shop.text.contains("chat.example"), "{}", shop.text);
        shop.assert_has(&[
            "--region NOT_COPIED_REGION --workers 2",
            "fill it in",
            "\n# env.GITHUB_PAT = \"\"",
            "\nenv.LEVEL = \"info\"",
            "\nenv.DEBUG = \"true\"",
            "\nenv.SHOP_DB = \"{{database_url}}\"",
        ]);
    }
}

#[test]
fn a_tracked_file_loses_only_what_has_the_name_or_the_shape_of_a_secret() {
    let compose = "services:
  db: { image: postgres }
  shop:
    build: .
    command: node a.js --password ZQ1 --region north
    ports: ['3000:3000']
    environment:
      { JWT_SECRET: ZQ2, STRIPE: sk_test_ZQ345, MONGO: 'mongodb://a:ZQ4@b/c', ROUTING_KEY: paid, TOKEN_TTL: 1h }";
    let shop = init(&[
        ("compose.yaml", compose),
        (".gitignore", ""),
        ("package.json", NODE),
        ("Dockerfile", "FROM node\nCOPY . ."),
    ]);
    assert!(!shop.text.contains("ZQ"), "{}", shop.text);
    assert_eq!(shop.env("shop", "JWT_SECRET"), env::NO_SECRET);
    shop.assert_has(&["--region north", "\nenv.ROUTING_KEY = \"paid\"", "\nenv.TOKEN_TTL = \"1h\""]);
}

#[test]
fn a_download_goes_into_the_build() {
    let compose = "services:
  db: { image: postgres }
  shop: { build: ., command: npx tsx a.ts, ports: ['3000:3000'] }
  jobs: { build: ., command: npx pg a.ts }";
    let shop =
        init(&[("compose.yaml", compose), ("package.json", NODE), ("Dockerfile", "FROM node\nCOPY . .")]);
    assert_eq!(shop.system.builds, ["npm install --no-save tsx"]);
}

#[test]
fn a_file_from_windows_gives_the_same_test() {
    assert_eq!(shop(&format!("\u{feff}{}", SHOP.replace('\n', "\r\n"))).text, shop(SHOP).text);
}

#[test]
fn spring_modules_are_found_beside_a_compose_file_of_servers() {
    let compose = "services:
  orders-db: { image: debezium/postgres:16, ports: ['5432:5432'] }
  stock-db: { image: debezium/postgres:16, ports: [{ target: 5432, published: 5433 }] }
  connect: { image: 'quay.io/debezium/connect:3.0' }";
    let orders = "server.port: 8081
spring:
  profiles.active: dev
  datasource.url: jdbc:postgresql://localhost:5433/postgres
stock.url: http://${STOCK_HOST:localhost}:8082
---
spring.config.activate.on-profile: dev
spring.datasource.url: jdbc:postgresql://localhost/postgres?currentSchema=shop";
    let stock = "server.port=8082\nspring.datasource.url=jdbc:postgresql://localhost:5433/postgres\n\
        spring.kafka.properties.schema.registry.url=http://localhost:8085";
    let register = r#"curl -d "{\"config\": {\"connector.class\": \"io.debezium.connector.postgresql.PostgresConnector\",
  \"database.hostname\": \"orders-db\", \"table.include.list\": \"shop.events\",
  \"transforms.box.type\": \"io.debezium.transforms.outbox.EventRouter\",
  \"transforms.box.route.topic.replacement\": \"\${routedByValue}.v1\", \"transforms.box.route.by.field\": \"kind\",
  \"transforms.box.table.fields.additional.placement\": \"type:header:eventType,at:envelope\",
  \"transforms.box.table.expand.json.payload\": true}}"
curl -d '{"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "database.hostname": "stock-db"}'"#;
    let system = init(&[
        ("docker/docker-compose.yml", compose),
        ("docker/register.sh", register),
        ("pom.xml", "org.springframework.boot spring-boot-starter-web eureka-client"),
        ("orders/pom.xml", ""),
        ("orders/src/main/java/A.java", "@SpringBootApplication"),
        ("orders/src/main/resources/application.yml", orders),
        ("stock/build.gradle", ""),
        ("stock/src/main/java/A.java", "@SpringBootApplication"),
        ("stock/src/main/resources/application.properties", stock),
        ("common/pom.xml", ""),
        ("common/src/main/java/A.java", ""),
    ]);
    assert_eq!(system.databases(), ["orders_db", "stock_db"]);
    assert_eq!(
        system.system.builds,
        ["mvn -q package -DskipTests", "cd stock && gradle -q --no-daemon assemble"]
    );
    assert!(system.env("orders", "SPRING_DATASOURCE_URL").ends_with("/{{database_name}}?currentSchema=shop"));
    assert_eq!(system.env("orders", "STOCK_URL"), "{{service:stock}}");
    assert_eq!(system.env("orders", "EUREKA_CLIENT_ENABLED"), "false");
    assert_eq!(system.env("stock", "SERVER_PORT"), "{{port}}");
    assert_eq!(system.env("stock", "SPRING_KAFKA_PROPERTIES_SCHEMA_REGISTRY_URL"), "{{schema_registry}}");
    system.assert_has(&[
        "[[cdc]]\ndatabase = \"orders_db\"\ntable = \"shop.events\"\ntopic = \"{{aggregatetype}}.v1\"\n\
         type_column = \"kind\"\nconverter = \"json-with-schema\"\nexpand_json = true\nheaders = { eventType = \"type\" }\n",
        "docker/register.sh, line 7 is left out",
"puts at into an envelope",
    ]);
}

#[test]
fn django_migrates_once_and_runs_without_its_reloader() {
    let base = "services:\n  app:\n    build: .\n    env_file: [{ path: .env, required: false }]";
    let compose = "include: [servers.yml]
services:
  web:
    extends: { file: site/base.yml, service: app }
    command: python manage.py runserver 0.0.0.0:8000
  tasks:
    extends: { file: site/base.yml, service: app }
    command: sh -c './wait-for-it.sh db:5432 -- celery -A site worker'
  pages: { build: pages, ports: ['3000:3000'] }";
    let system = init(&[
        ("compose.yml", compose),
        ("compose.override.yml", "services: { web: { ports: ['8000:8000'] } }"),
        ("servers.yml", "services: { db: { image: postgres }, mq: { image: 'rabbitmq:4-management' } }"),
        ("site/base.yml", base),
        ("site/.env.example", "DATABASE_URL=postgres://a:b@db/shop\nMQ_HOST=mq\nCACHE=redis://cache/1"),
        ("site/manage.py", ""),
        (
            "site/Dockerfile",
            "FROM python\nWORKDIR /code\nCOPY . .\nENV PATH=/venv/bin\nENTRYPOINT [\"/code/start.sh\"]",
        ),
        (
            "site/start.sh",
            "#!/bin/sh\nuntil nc -z db 5432; do sleep 1; done\npython manage.py migrate --noinput\nexec \"$@\"",
        ),
        ("pages/package.json", r#"{"dependencies": {"react-dom": "19"}}"#),
    ]);
    assert_eq!(
        system.system.databases[0].migrate.as_deref(),
        Some("cd site && python3 manage.py migrate --noinput")
    );
    assert_eq!(
        system.process("web").command,
        "cd site && python3 manage.py runserver 127.0.0.1:{{port}} --noreload"
    );
    assert_eq!(system.process("tasks").command, "cd site && celery -A site worker");
    assert_eq!(
        (system.env("tasks", "MQ_PORT"), system.env("tasks", "CACHE")),
        ("{{amqp_port}}", "{{redis_url}}/1")
    );
    assert!(
        !system.process("tasks").serves_http
            && !system.text.contains("env.PATH")
            && system.system.processes.len() == 2
    );
}

#[test]
fn migrations_of_a_container_run_by_version_and_an_outbox_gets_its_cdc() {
    let compose = "services:
  db: { image: postgres, environment: { POSTGRES_USER: shop } }
  connect: { image: debezium/connect }
  flyway:
    image: flyway/flyway
    command: -url=jdbc:postgresql://db/shop migrate
    volumes: [{ type: bind, source: ./sql, target: /flyway/sql }]
  api: { build: ., depends_on: [db], expose: [3000] }";
    let system = init(&[
        ("compose.yml", compose),
        ("package.json", NODE),
        ("sql/V10__b.sql", "create table outbox_event ();"),
        ("sql/V2__a.sql", ""),
        ("sql/U2__a.sql", ""),
    ]);
    system.assert_has(&[
        "for file in sql/V2__a.sql \\\n  sql/V10__b.sql; do psql",
        "database = \"shop\"\ntable = \"outbox_event\"",
    ]);
}

#[test]
fn migrations_that_a_tool_applies_run_without_their_way_back() {
    let system = init(&[
        ("compose.yml", "services: { db: { image: postgres }, api: { build: ., depends_on: [db] } }"),
        ("go.mod", ""),
        ("main.go", GO_MAIN),
        ("db/migrations/001_a.sql", "-- +goose Up\ncreate table a ();\n-- +goose Down\ndrop table a;"),
    ]);
    system.assert_has(&["for file in db/migrations/*.sql; do sed '/+goose Down/,$d'"]);
}

#[test]
fn a_cycle_of_calls_is_cut_and_a_ninth_service_is_commented_out() {
    let service = |number: usize| {
        format!(
            "  s{number}: {{ build: ., ports: [80], environment: [NEXT=http://s{}] }}\n",
            (number + 1) % 2
        )
    };
    let compose = format!("services:\n{}", String::from_iter((0..9).map(service)));
    let system = init(&[("compose.yml", &compose), ("package.json", NODE)]);
    assert_eq!((system.env("s0", "NEXT"), system.env("s1", "NEXT")), ("{{service:s1}}", "{{outside}}"));
    system.assert_has(&["\nport = 80 ", "\n# [[service]]\n# name = \"s8\""]);
}

#[test]
fn the_servers_of_one_program_leave_it_to_the_template() {
    let files = [("compose.yml", "services: { db: { image: postgres } }"), ("package.json", NODE)];
    assert!(try_init(&files).unwrap().is_none());
}

#[test]
fn what_is_not_supported_is_named_with_its_place() {
    let compose = "services:\n  api: { build: . }\n  documents:\n    image: mongo:8";
    let notes = |go_mod: &str, code: &str| {
        let main = format!("{GO_MAIN}\n{code}");
        let notes = init(&[("compose.yml", compose), ("go.mod", go_mod), ("main.go", &main)]).system.notes;
        Vec::from_iter(
            notes.iter().map(|note| note.split(':').next().unwrap().replace(" is not supported", "")),
        )
    };
    let all = ["MongoDB (compose.yml, line 3)", "MySQL (go.mod, line 2)", "gRPC (main.go, line 3)"];
    assert_eq!(
        notes("google.golang.org/grpc v1\ngithub.com/go-sql-driver/mysql v1", "grpc.NewServer()"),
        all
    );
    assert_eq!(
        notes("google.golang.org/grpc v1\ngithub.com/go-sql-driver/mysql v1 // indirect", ""),
        all[..1]
    );
}

#[test]
fn a_compose_file_that_cannot_be_used_gets_its_line() {
    let doubling = (1..30).map(|level| format!("a{level}: &a{level} [*a{0}, *a{0}]\n", level - 1));
    let huge = format!("a0: &a0 x\n{}", String::from_iter(doubling));
    let long = format!("a: &a {}\nb: [{}]", "x".repeat(300_000), "*a, ".repeat(8_000));
    let copies = String::from_iter((0..150).map(|number| format!(", b{number}: {{ extends: a }}")));
    let extended = format!("services: {{ a: {{ image: {} }}{copies} }}", "x".repeat(300_000));
    let cases = [
        ("services:\n  a:\n    image: a\n   ports: []", 4, "not YAML"),
        ("services:\n  a:\n    <<: *missing", 3, "not YAML"),
        ("services:\n  a: { image: a }\n  a: { image: b }", 3, "line 2 too"),
        ("", 1, "no containers"),
        ("services:\n  a:\n    image:\u{a0}a", 3, "no-break space"),
        ("version: '3'\nservices:\n  - a", 2, "not a map"),
        ("services:\n  a:\n  image: a", 2, "no keys"),
        ("services:\n  a:\n    ports: [80]", 2, "neither `image` nor `build`"),
        ("services:\n  a:\n    build: ./gone", 3, "gone does not exist"),
        ("services:\n  a:\n    image: a\n    environment:\n      - A: b", 5, "no variable"),
        ("services:\n  a:\n    image: a\n    command: echo \"a", 4, "quote"),
        ("services:\n  a:\n    extends: b", 3, "no service \"b\""),
        ("services:\n  a:\n    extends: a", 3, "circle"),
        ("include: [compose.yml]", 1, "circle"),
        ("include:\n  - gone.yml", 2, "no file"),
        (&huge, 17, "smaller file"),
        (&long, 2, "aliases stand for more"),
        (&extended, 1, "add up to more"),
    ];
    for (compose, line, cause) in cases {
        let error = try_init(&[("compose.yml", compose)]).err().expect(compose);
        assert!(
            error.starts_with(&format!("compose.yml, line {line}: ")) && error.contains(cause),
            "{error}"
        );
    }
}

#[test]
fn a_collector_is_replaced_and_migrations_are_found_or_asked_for() {
    let compose = "services:
  db: { image: postgres }
  api: { build: api, environment: [DATABASE_URL=postgres://db/shop, OTEL_COLLECTOR_URL=collector.invalid:4317] }";
    let files =
        [("compose.yml", compose), ("api/package.json", NODE), ("db/migrations/1_shop/up.sql", "select 1")];
    let system = init(&files[..2]);
    assert_eq!(system.env("api", "OTEL_COLLECTOR_URL"), "127.0.0.1:9");
    system.assert_has(&["\nignore_connections = [\"127.0.0.1:9\"]", "No migrations were found"]);
    init(&files).assert_has(&["sql_file = \"db/migrations/1_shop/up.sql\""]);
}

#[test]
fn a_relay_gets_two_copies_with_the_faults_that_apply_and_no_telemetry() {
    let compose = "services:
  db: { image: postgres }
  relay: { build: ., ports: [9000], environment: [OTEL_SERVICE_NAME=relay, TRACING_ENABLED=1] }
  beat: { build: . }";
    let system = init(&[("compose.yml", compose), ("package.json", NODE), ("a.js", "poll('outbox')")]);
    assert!(system.process("relay").has_two_copies && !system.process("beat").has_two_copies);
    assert_eq!(
        (system.env("relay", "OTEL_SDK_DISABLED"), system.env("relay", "TRACING_ENABLED")),
        ("true", "0")
    );
    system.assert_has(&["\nfaults = [\"crash\"]\n", "\nport = 9000 ", "\ncopies = 2 "]);
    assert!(shop(SHOP).system.faults().starts_with(&["crash", "lost-response", "lost-call"]));
}

#[test]
fn without_the_guard_a_fixed_port_has_one_process() {
    let mut system =
        init(&[("compose.yml", "services: { api: { build: ., ports: [80] } }"), ("package.json", NODE)])
            .system;
    system.is_guarded = false;
    assert!(render::text(&system, "a.toml", Path::new("/")).contains("\nprocesses = 1 "));
}

#[test]
fn each_database_gets_its_own_migrations_and_a_build_its_tags() {
    let compose = "services:
  db: { image: postgres }
  up-a: { image: migrate/migrate, volumes: ['./sql:/sql'], command: '-path=/sql/a -database postgres://db/a up' }
  down-a: { extends: up-a, profiles: [tools] }
  up-b: { extends: up-a, command: '-source file:///sql/b -database postgres://db/b up' }
  api: { build: ., environment: ['A_URL=postgres://db/a', 'B_URL=postgres://db/b', ADMIN_PORT=9090] }";
    let system = init(&[
        ("compose.yml", compose),
        ("Dockerfile", "FROM golang\nCOPY . .\nRUN go build -tags sql -o /app ./cmd/api"),
        ("go.mod", ""),
        ("cmd/api/main.go", GO_MAIN),
        ("sql/a/1.up.sql", "a"),
        ("sql/b/1.up.sql", "b"),
    ]);
    assert_eq!(system.system.databases.len(), 2);
    for (store, file) in system.system.databases.iter().zip(["sql/a/1.up.sql", "sql/b/1.up.sql"]) {
        assert_eq!(store.sql.len(), 1);
        assert!(store.sql[0].file().ends_with(file));
    }
    assert_eq!(system.system.builds, ["go build -tags sql -o .interleave/api ./cmd/api"]);
    assert_eq!(system.env("api", "ADMIN_PORT"), "0");
}

#[test]
fn a_program_in_a_profile_is_off_until_the_profile_is_chosen() {
    let enabled = |profiles: &str, dotenv: &str| {
        let compose = format!(
            "services:\n  purge: {{ build: ., profiles: [tools] }}\n  api: {{ build: ., ports: [80], profiles: [{profiles}] }}"
        );
        let system = init(&[("compose.yml", &compose), (".env", dotenv), ("package.json", NODE)]);
        ["api", "purge"].map(|name| system.process(name).is_enabled)
    };
    assert_eq!(enabled("", ""), [true, false]);
    assert_eq!(enabled("app", ""), [true, false]);
    assert_eq!(enabled("", "COMPOSE_PROFILES=debug,tools"), [true, true]);
}

#[test]
fn an_override_file_can_remove_and_replace() {
    let compose = "services:
  a: &a { build: ., ports: [80], environment: { OLD: x, KEPT: x } }
  b: *a
  c: *a";
    let changes = "services:
  a: { ports: !reset [], environment: { OLD: !reset null } }
  b: { ports: !override [81], environment: !override { NEW: x } }
  c: !reset null";
    let system = init(&[("compose.yml", compose), ("compose.override.yml", changes), ("package.json", NODE)]);
    let processes = system
        .system
        .processes
        .iter()
        .map(|one| (one.fixed_port, Vec::from_iter(one.env.keys().map(String::as_str))));
    assert_eq!(Vec::from_iter(processes), [(None, vec!["KEPT"]), (Some(81), vec!["NEW"])]);
}

#[test]
fn an_included_project_has_its_own_folder_and_variables() {
    let service =
        |name: &str| format!("services: {{ {name}: {{ build: ., environment: [VALUE=$INNER-$OUTER] }} }}");
    let system = init(&[
        ("compose.yml", "include: [a/part.yml, { path: part.yml, project_directory: b, env_file: b.env }]"),
        (".env.example", "OUTER=top"),
        ("a/part.yml", &service("a")),
        ("a/.env.example", "INNER=a\nOUTER=a"),
        ("a/package.json", NODE),
        ("part.yml", &service("b")),
        ("b.env.example", "INNER=b"),
        ("b/package.json", NODE),
    ]);
    assert_eq!((system.env("a", "VALUE"), system.env("b", "VALUE")), ("a-top", "b-top"));
    assert_eq!(system.process("b").command, "cd b && npm start");
}

#[test]
fn a_connector_gets_the_tables_of_its_pattern_and_a_note_for_what_is_lacking() {
    let connector = r#"{"connector.class": "io.debezium.connector.postgresql.PostgresConnector",
  "table.include.list": "public\\.outbox_.*,audit\\..*", "transforms.a.type": "io.debezium.transforms.outbox.EventRouter",
  "transforms.a.route.topic.regex": "(.*)Event", "transforms.a.table.fields.additional.placement": "shard:partition"}"#;
    let system = init(&[
        ("compose.yml", "services: { db: { image: postgres }, api: { build: . } }"),
        ("package.json", NODE),
        ("connector.json", connector),
        ("schema.sql", "create table outbox_a (); create table sale (); create table public.outbox_b ();"),
    ]);
    assert_eq!(
        Vec::from_iter(system.system.captures.iter().map(|capture| &capture.table)),
        ["outbox_a", "outbox_b"]
    );
    system.assert_has(&["route.topic.regex", "the partition from shard", r"match audit\..*"]);
}

#[test]
fn a_watcher_gives_way_to_its_program() {
    let cases = [
        ("dev", r#""dev": "nest start --watch", "start:prod": "node dist/app""#, "npm run start:prod"),
        ("dev", r#""dev": "npm start -- --watch", "start": "nest start""#, "node dist/main"),
        ("dev:mail", r#""dev:mail": "tsx watch mail.ts", "start": "node api.js""#, "npx tsx mail.ts"),
        ("dev:mail", r#""dev:mail": "nodemon mail.js", "start:mail": "node mail.js""#, "npm run start:mail"),
        ("dev", r#""dev": "A=1 nodemon -w src -r dotenv/config a.js""#, "A=1 node -r dotenv/config a.js"),
        ("dev", r#""dev": "nodemon --watch src --exec ts-node a.ts""#, "npx ts-node a.ts"),
        ("dev", r#""dev": "nodemon --exec 'tsx a.ts'""#, "npx tsx a.ts"),
        ("dev", r#""dev": "ts-node-dev --respawn a.ts""#, "npx ts-node --transpile-only a.ts"),
        ("dev", r#""dev": "node --watch-path=src a.js""#, "node a.js"),
        ("dev", r#""dev": "nodemon""#, "yarn dev"),
    ];
    for (script, scripts, command) in cases {
        let compose = format!("services: {{ api: {{ build: ., command: 'yarn {script}' }} }}");
        let system =
            init(&[("compose.yml", &compose), ("package.json", &format!(r#"{{"scripts": {{{scripts}}}}}"#))]);
        assert_eq!(system.process("api").command, command);
        assert_eq!(system.text.contains("watches files"), command == "yarn dev");
    }
}

#[test]
fn a_package_gets_its_build_its_migration_and_a_note_until_it_is_installed() {
    let package = r#"{"scripts": {"build": "tsc", "start": "tsx a.ts", "migration:run": "node dist/up.js"},
        "dependencies": {"pg": "8", "kafkajs": "2"}}"#;
    let files = [
        ("compose.yml", "services: { db: { image: postgres }, api: { build: . } }"),
        ("package.json", package),
        ("yarn.lock", ""),
        ("node_modules/pg/index.js", ""),
        ("node_modules/kafkajs/index.js", ""),
    ];
    init(&files[..3]).assert_has(&[
        "\nbuild = \"npm run build\"",
        "\ncommand = \"npm run migration:run\"",
        "\"outage\"]",
        "`yarn install`",
    ]);
    assert!(!init(&files).text.contains("not installed"));
    init(&[files[0], ("package.json", "{,}")]).assert_has(&["package.json is not valid JSON"]);
}

#[test]
fn flask_is_not_started_with_uvicorn() {
    let system = init(&[
        ("compose.yml", "services: { api: { build: ., ports: [80] } }"),
        ("requirements.txt", "Flask==3"),
        ("app.py", ""),
    ]);
    assert!(system.process("api").command.starts_with("flask run"));
}

#[test]
fn a_project_without_an_http_server_gets_only_workers() {
    let cases = [
        (
            "Makefile",
            "logs-worker:\r\n\ttail log\r\nrun-worker: setup\r\n\t@python mail.py\r\n",
            "python3 mail.py",
        ),
        ("Makefile", "worker:\n\t$(PYTHON) mail.py", "make worker"),
        ("Procfile", "consumer: python mail.py", "python3 mail.py"),
        ("mail/consumer.py", "", "python3 -m mail.consumer"),
        ("mail/__main__.py", "boto3.resource('sqs')", "python3 -m mail"),
        ("main.py", "boto3.client('sqs')", "python3 main.py"),
    ];
    for (name, text, command) in cases {
        let files = [
            ("compose.yml", "services: { aws: { image: localstack/localstack } }"),
            ("requirements.txt", "boto3"),
            (".env", "QUEUE=http://localhost:4566/000000000000/letters"),
            (name, text),
            ("api.py", "app = FastAPI()"),
        ];
        let system = init(&files[..4]);
        let processes = system.system.processes.iter().map(|one| (&*one.command, one.serves_http));
        assert_eq!(Vec::from_iter(processes), [(command, false)]);
        system.assert_has(&[
            "{{sqs_url}}/000000000000/letters",
            "\nqueue = \"letters\"",
            "database = \"postgres\"",
        ]);
        assert!(try_init(&files).unwrap().is_none());
    }
}

#[test]
fn the_command_of_an_image_that_is_built_elsewhere_is_kept() {
    let compose = "services:\n  bus: { image: 'nats:2' }\n  shop: { image: a/shop, command: COMMAND }";
    for (command, end) in
        [("--config a", "shop --config a"), ("serve", "shop serve"), ("/bin/shop a", "shop a")]
    {
        let compose = compose.replace("COMMAND", command);
        let system = init(&[("compose.yaml", &compose), ("shop/go.mod", ""), ("shop/main.go", GO_MAIN)]);
        system.assert_has(&[&format!(".interleave/{end}\""), "NATS is not supported (compose.yaml, line 2)"]);
    }
    let compose = compose.replace("COMMAND", "python -m shop.server, profiles: [all]");
    let system = init(&[("compose.yaml", &compose), ("pyproject.toml", ""), ("shop/server.py", "")]);
    assert_eq!(system.process("shop").command, "python3 -m shop.server");
}

#[test]
fn a_published_port_is_not_taken_for_that_of_the_requests() {
    let with_code = |ports: &str, code: &str| {
        let compose = format!("services:\n  shop: {{ build: ., command: python app.py, ports: {ports} }}");
        init(&[
            ("compose.yaml", &compose),
            ("Dockerfile", "FROM a\nCOPY . ."),
            ("requirements.txt", ""),
            ("app.py", code),
        ])
    };
    let metrics = with_code("['9393:9393']", "env.get('PORT', 3000), env.get('EXPORTER_METRICS_PORT', 9393)");
    assert_eq!(
        (metrics.env("shop", "PORT"), metrics.env("shop", "EXPORTER_METRICS_PORT")),
        ("{{port}}", "0")
    );
    let unknown = with_code("['5678:5678', '8000:8000']", "");
    assert_eq!(unknown.process("shop").fixed_port, None);
    unknown.assert_has(&["add the key port"]);
}
