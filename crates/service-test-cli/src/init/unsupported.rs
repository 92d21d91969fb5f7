//! Finds what a project uses and a test cannot schedule: MongoDB, MySQL, other brokers, and gRPC as a way in.

use std::collections::BTreeMap;
use std::path::Path;

use super::compose::Place;
use super::container::{Container, Kind};
use super::files::{self, pattern};

const MANIFESTS: [&str; 8] = [
    "package.json",
    "go.mod",
    "pom.xml",
    "build.gradle",
    "build.gradle.kts",
    "requirements.txt",
    "pyproject.toml",
    "Gemfile",
];
const MANIFEST_DEPTH_MAX: usize = 3;
const SOURCES_MAX: usize = 2_000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Unsupported {
    Mongo,
    MySql,
    Grpc,
    Broker(&'static str),
}

/// Brokers without a stand-in, each with the words that name its images and its clients.
const BROKERS: [(&str, &[&str]); 8] = [
    ("NATS", &["nats"]),
    ("Pulsar", &["pulsar"]),
    ("ActiveMQ", &["activemq", "starter-artemis"]),
    ("MQTT", &["mqtt", "mosquitto", "emqx", "hivemq", "vernemq"]),
    ("NSQ", &["nsq"]),
    ("RocketMQ", &["rocketmq"]),
    ("Google Pub/Sub", &["gcloud-pubsub", "cloud-pubsub", "cloud/pubsub", "go/pubsub", "pubsub-emulator"]),
    ("Azure Service Bus", &["servicebus", "service-bus"]),
];

fn broker_in(name: &str) -> Option<Unsupported> {
    let words = |text: &str| {
        format!(" {} ", text.to_lowercase().replace(|letter: char| !letter.is_alphanumeric(), " "))
    };
    let name = words(name);
    let found = BROKERS.iter().find(|(_, names)| names.iter().any(|known| name.contains(&words(known))));
    found.map(|(broker, _)| Unsupported::Broker(broker))
}

/// A sentence for each, with the first place that shows it, as seen from `from`.
pub(super) fn notices(root: &Path, containers: &[Container], from: &Path) -> Vec<String> {
    let mut found = BTreeMap::new();
    for container in containers {
        let what = match container.kind() {
            Kind::Mongo => Unsupported::Mongo,
            Kind::MySql => Unsupported::MySql,
            Kind::Other if let Some(broker) = broker_in(&container.image_name()) => broker,
            _ => continue,
        };
        found.entry(what).or_insert_with(|| container.place.clone());
    }
    for file in files::below(root, MANIFEST_DEPTH_MAX).filter(|file| MANIFESTS.contains(&files::name(file))) {
        let text = dependencies(&file);
        for (index, line) in text.lines().enumerate() {
            if let Some(what) = client_in(line) {
                found.entry(what).or_insert_with(|| Place { file: file.clone(), line: index + 1 });
            }
        }
        if text.contains("grpc") && !found.contains_key(&Unsupported::Grpc) {
            found.extend(grpc_server(files::parent(&file)).map(|place| (Unsupported::Grpc, place)));
        }
    }
    let sentence = |(what, place): (Unsupported, Place)| {
        let place = place.shown(from);
        let store = match what {
            Unsupported::Mongo => "MongoDB",
            Unsupported::MySql => "MySQL",
            Unsupported::Broker(name) => {
                return format!(
                    "{name} is not supported ({place}): a test follows only Kafka, RabbitMQ, SQS and Redis."
                );
            }
            Unsupported::Grpc => {
                return format!(
                    "gRPC is not supported ({place}): a test sends only HTTP requests and messages."
                );
            }
        };
        format!(
            "{store} is not supported ({place}): a test neither schedules nor resets it, and its processes reach your own server. Point them at an empty one, or leave those services out."
        )
    };
    found.into_iter().map(sentence).collect()
}

/// A manifest in which comments, and dependencies that are indirect or only for tests, are blank lines.
pub(super) fn dependencies(manifest: &Path) -> String {
    let text = files::read(manifest);
    let unused = pattern!(
        r#"<!--[\s\S]*?-->|<dependency>[\s\S]*?</dependency>|"(dev|peer|optional)Dependencies"\s*:\s*\{[^}]*\}|(?m)^[ \t]*(#|//|test[A-Z]).*|(?m)^.*// indirect"#
    );
    let blanked = unused.replace_all(&text, |parts: &regex::Captures<'_>| match &parts[0] {
        used if used.starts_with("<dependency>") && !used.contains("<scope>test") => used.to_owned(),
        unused => "\n".repeat(unused.matches('\n').count()),
    });
    blanked.into_owned()
}

fn client_in(line: &str) -> Option<Unsupported> {
    let mongo = pattern!(
        r#"(?i)"(mongodb|mongoose)"\s*:|\b(pymongo|mongoengine|mongoid|mongo-driver|mongodb-driver|data-mongodb|quarkus-mongodb)\b"#
    );
    let mysql = pattern!(
        r#"(?i)"(mysql|mariadb)"\s*:|\b(mysql2|mysqlclient|pymysql|aiomysql|mysql-connector|mariadb-java-client|jdbc-mysql|driver/mysql)\b"#
    );
    let all = [(mongo, Unsupported::Mongo), (mysql, Unsupported::MySql)];
    all.into_iter()
        .find(|(client, _)| client.is_match(line))
        .map(|(_, what)| what)
        .or_else(|| broker_in(line))
}

pub(super) fn starts_grpc_server(code: &str) -> Option<usize> {
    let start = pattern!(
        r"grpc\.NewServer\(|@G[Rr]pcService|ServerBuilder\s*\.forPort|new grpc\.Server\(|grpc\.(aio\.)?server\(|Transport\.GRPC"
    );
    start.find(code).map(|found| code[..found.start()].matches('\n').count() + 1)
}

/// A client alone, such as that of a tracer, is no way in.
fn grpc_server(folder: &Path) -> Option<Place> {
    let mut sources =
        files::below(folder, files::DEPTH_MAX).filter(|file| files::is_source(file)).take(SOURCES_MAX);
    sources.find_map(|file| Some(Place { line: starts_grpc_server(&files::read(&file))?, file }))
}
