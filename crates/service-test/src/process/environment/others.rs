//! Finds the variables that name the user's real Redis, RabbitMQ, Kafka and SQS, and points them at ours.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::dotenv::{Origin, Setting};
use super::server::{Server, split_port};
use super::{ServerKind, redirect_notice};
use crate::file::template;
use crate::process::Peer;

const HOST: &str = "127.0.0.1";
/// The most server addresses that are read from one variable.
const SERVERS_MAX: usize = 16;
/// Variables that give every service of AWS another endpoint, and so SQS too.
const AWS_ENDPOINTS: [&str; 4] =
    ["AWS_ENDPOINT_URL", "AWS_ENDPOINT", "LOCALSTACK_ENDPOINT", "LOCALSTACK_URL"];

static SCHEME: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i-u)\b(?:(rediss?|valkeys?)|((?:py)?amqps?)|kafka)://").expect("the tests compile it")
});

#[derive(Default)]
pub(crate) struct OtherServers {
    /// The variables that name a Redis server or a broker, highest precedence first.
    found: Vec<Found>,
    /// Whether a variable's name or `{{sqs_url}}` suggests that the project uses AWS.
    pub may_use_aws: bool,
}

struct Found {
    setting: Setting,
    kind: ServerKind,
    form: Form,
    servers: Vec<Server>,
}

enum Form {
    /// One or several URLs, perhaps among other text.
    Urls,
    /// `host:port`, or a list of those.
    Addresses,
    /// A host without a port, as in `REDIS_HOST`. Holds the name of the matching port variable.
    Host(String),
    Port,
    /// The URL of an endpoint or a queue of SQS.
    Http,
    /// The path of a Unix socket, which cannot be redirected to the test's server.
    Socket(String),
}

/// A Redis or broker URL found inside a variable's value.
struct Url<'a> {
    kind: ServerKind,
    /// The URL's byte range in the value, from its scheme to the end of its hosts.
    span: Range<usize>,
    scheme: &'a str,
    hosts: &'a str,
}

impl OtherServers {
    /// Finds the Redis and broker addresses in `settings`. `uses_sqs` is whether the file has `{{sqs_url}}`.
    pub(crate) fn among(settings: &[Setting], uses_sqs: bool) -> Self {
        let is_address = |setting: &&Setting| !setting.name.starts_with("INTERLEAVE_");
        let found = settings.iter().filter(is_address).filter_map(|setting| {
            let (kind, form, servers) = by_value(setting, uses_sqs).or_else(|| by_name(setting, settings))?;
            Some(Found { setting: setting.clone(), kind, form, servers })
        });
        let may_use_aws = uses_sqs
            || settings
                .iter()
                .any(|setting| setting.name.starts_with("AWS_") || setting.name.contains("SQS"));
        Self { found: found.collect(), may_use_aws }
    }

    /// Whether a variable names a server of this kind that must be redirected.
    pub(crate) fn has(&self, kind: ServerKind) -> bool {
        self.redirected().any(|found| found.kind == kind)
    }

    /// If a variable names `peer`, returns the kind of server and a label such as "REDIS_URL in .env".
    pub(crate) fn server_of(&self, peer: &Peer) -> Option<(ServerKind, String)> {
        self.found.iter().find(|found| found.is(peer)).map(|found| (found.kind, found.setting.label()))
    }

    /// The variables to rewrite. One of the test file that has no whole address leads to the test's server already.
    fn redirected(&self) -> impl Iterator<Item = &Found> {
        self.found.iter().filter(|found| {
            !matches!(found.form, Form::Socket(_))
                && (found.setting.origin != Origin::TestFile || !found.servers.is_empty())
        })
    }

    /// The overrides that point Redis and broker variables at `ports`. `env` is the command's `env` in the test
    /// file; apply the result on top of it.
    pub(crate) fn redirect_for(
        &self,
        ports: &BTreeMap<ServerKind, u16>,
        env: &[(String, String)],
    ) -> Vec<(String, String)> {
        let mut variables = BTreeMap::new();
        for Found { setting, kind, form, .. } in self.redirected().filter(|found| found.setting.applies(env))
        {
            let Some(port) = ports.get(kind) else { continue };
            let value = match form {
                Form::Urls => redirect_urls(&setting.value, ports),
                Form::Addresses => format!("{HOST}:{port}"),
                Form::Host(port_name) => {
                    variables.entry(port_name.clone()).or_insert_with(|| port.to_string());
                    HOST.to_owned()
                }
                Form::Port => port.to_string(),
                Form::Http => {
                    let endpoint = format!("http://{HOST}:{port}");
                    variables.insert("AWS_ENDPOINT_URL_SQS".into(), endpoint.clone());
                    endpoint + http_parts(&setting.value).map_or("", |(_, path)| path)
                }
                Form::Socket(_) => continue,
            };
            variables.entry(setting.name.clone()).or_insert(value);
        }
        let is_placeholder =
            |name: &str| env.iter().any(|(own, value)| own == name && has_placeholder(value));
        variables.into_iter().filter(|(name, _)| !is_placeholder(name)).collect()
    }

    /// A message that names the redirected variables. Omits their values, which may be secret.
    pub(crate) fn notice(&self) -> Option<String> {
        redirect_notice("the test's Redis and stand-ins", self.redirected().map(|found| &found.setting))
    }
}

impl Found {
    fn is(&self, peer: &Peer) -> bool {
        match (&self.form, peer) {
            (Form::Socket(own), Peer::Unix(path)) => path.as_os_str() == own.as_str(),
            (_, Peer::Tcp(_)) => self.servers.iter().any(|server| server.is(peer)),
            _ => false,
        }
    }
}

fn has_placeholder(text: &str) -> bool {
    !template::names(text).is_empty()
}

fn servers_at(hosts: &str, default_port: &str) -> Vec<Server> {
    let hosts = hosts.split(',').filter(|host| !has_placeholder(host)).take(SERVERS_MAX);
    // Kafka's addresses may start with a listener's name, as in `PLAINTEXT://`.
    hosts.map(|host| Server::at(host.rsplit("://").next().unwrap_or(host).trim(), default_port)).collect()
}

fn default_port(kind: ServerKind) -> &'static str {
    match kind {
        ServerKind::Postgres => "5432",
        ServerKind::Redis => "6379",
        ServerKind::Amqp => "5672",
        ServerKind::Kafka => "9092",
        ServerKind::Sqs => "80",
    }
}

fn urls(text: &str) -> Vec<Url<'_>> {
    let schemes: Vec<_> = SCHEME.captures_iter(text).take(SERVERS_MAX).collect();
    let mut urls = Vec::new();
    for (index, groups) in schemes.iter().enumerate() {
        let kind = match (groups.get(1), groups.get(2)) {
            (Some(_), _) => ServerKind::Redis,
            (_, Some(_)) => ServerKind::Amqp,
            _ => ServerKind::Kafka,
        };
        let scheme = groups.get_match();
        let end = schemes.get(index + 1).map_or(text.len(), |next| next.get_match().start());
        let rest = text[scheme.end()..end].split([' ', '\n', '"', '\'']).next().unwrap_or_default();
        // A password may contain an `@` or a `/` that is not escaped.
        let login = rest.rfind('@').map_or(0, |at| at + 1);
        let hosts = rest[login..].split(['/', '?']).next().unwrap_or_default().trim_end_matches([',', ';']);
        let span = scheme.start()..scheme.end() + login + hosts.len();
        urls.push(Url { kind, span, scheme: scheme.as_str(), hosts });
    }
    urls
}

fn redirect_urls(text: &str, ports: &BTreeMap<ServerKind, u16>) -> String {
    let mut redirected = text.to_owned();
    for url in urls(text).into_iter().rev() {
        let start = match url.kind {
            ServerKind::Redis => "redis://",
            ServerKind::Amqp => "amqp://guest:guest@",
            _ => "kafka://",
        };
        if let Some(port) = ports.get(&url.kind) {
            redirected.replace_range(url.span, &format!("{start}{HOST}:{port}"));
        }
    }
    redirected
}

/// Splits an HTTP or HTTPS URL into its `host:port` and its path.
fn http_parts(url: &str) -> Option<(&str, &str)> {
    let rest = url.strip_prefix("http://").or_else(|| url.strip_prefix("https://"))?;
    Some(rest.split_at(rest.find('/').unwrap_or(rest.len())))
}

fn by_value(
    Setting { name, value, origin, .. }: &Setting,
    uses_sqs: bool,
) -> Option<(ServerKind, Form, Vec<Server>)> {
    let urls = urls(value);
    if let Some(first) = urls.first() {
        let servers = urls.iter().flat_map(|url| {
            let is_amqps = url.scheme.eq_ignore_ascii_case("amqps://");
            servers_at(url.hosts, if is_amqps { "5671" } else { default_port(url.kind) })
        });
        return Some((first.kind, Form::Urls, servers.collect()));
    }
    let (host, path) = http_parts(value)?;
    let is_account = |part: &str| part.len() == 12 && part.bytes().all(|byte| byte.is_ascii_digit());
    let is_sqs = name.split('_').any(|word| word == "SQS")
        || host.starts_with("sqs.")
        || name.contains("QUEUE") && path.split('/').any(is_account)
        || (uses_sqs || *origin == Origin::TestFile) && AWS_ENDPOINTS.contains(&name.as_str());
    let port = if value.starts_with("https") { "443" } else { "80" };
    is_sqs.then(|| (ServerKind::Sqs, Form::Http, servers_at(host, port)))
}

/// Recognizes a server variable by its name: `REDIS_HOST` matches, but `RABBITMQ_MANAGEMENT_PORT` does not.
fn by_name(setting: &Setting, all: &[Setting]) -> Option<(ServerKind, Form, Vec<Server>)> {
    let (prefix, last) = setting.name.rsplit_once('_')?;
    let kind = match prefix.trim_end_matches("_BROKER").rsplit('_').next()? {
        "REDIS" | "VALKEY" => ServerKind::Redis,
        "RABBIT" | "RABBITMQ" | "AMQP" => ServerKind::Amqp,
        "KAFKA" | "BOOTSTRAP" => ServerKind::Kafka,
        _ => return None,
    };
    let value = setting.value.as_str();
    if value.is_empty() || has_placeholder(value) || http_parts(value).is_some() {
        return None;
    } else if let Some(path) = value
        .rsplit("://")
        .next()
        .and_then(|rest| rest.rsplit('@').next())
        .filter(|path| path.starts_with('/'))
    {
        let path = path.split('?').next().unwrap_or(path).to_owned();
        return (kind == ServerKind::Redis).then(|| (kind, Form::Socket(path), Vec::new()));
    }
    let values_of = |word: &str| {
        let name = format!("{prefix}_{word}");
        let values = all.iter().filter(|other| other.name == name).take(SERVERS_MAX);
        // If the test file sets both host and port, ignore their values from other sources.
        let own =
            values.clone().find(|other| other.origin == Origin::TestFile && other.origin == setting.origin);
        own.map_or_else(
            || values.map(|other| other.value.as_str()).collect::<Vec<_>>(),
            |own| vec![&own.value],
        )
    };
    let (form, hosts, ports) = match last {
        "HOST" | "HOSTNAME" if split_port(value).1.is_none() => {
            (Form::Host(format!("{prefix}_PORT")), vec![value], values_of("PORT"))
        }
        "PORT" if value.parse::<u16>().is_ok() => (Form::Port, values_of("HOST"), vec![value]),
        "HOST" | "HOSTS" | "ADDR" | "ADDRESS" | "ADDRESSES" | "BROKER" | "BROKERS" | "SERVER" | "SERVERS"
        | "URL" => (Form::Addresses, vec![value], Vec::new()),
        _ => return None,
    };
    let hosts = if hosts.is_empty() { vec![""] } else { hosts };
    let ports = if ports.is_empty() { vec![default_port(kind)] } else { ports };
    let ports = ports.into_iter().filter(|port| !has_placeholder(port));
    let servers = ports.flat_map(|port| hosts.iter().flat_map(move |host| servers_at(host, port)));
    Some((kind, form, servers.collect()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(in_test_file: &[(&str, &str)], in_dotenv: &[(&str, &str)]) -> OtherServers {
        let setting = |origin: Origin| {
            move |(name, value): &(&str, &str)| Setting {
                name: (*name).into(),
                value: (*value).into(),
                written: (*value).into(),
                origin: origin.clone(),
            }
        };
        let own = in_test_file.iter().map(setting(Origin::TestFile));
        let settings = own.chain(in_dotenv.iter().map(setting(Origin::File(".env".into()))));
        OtherServers::among(&settings.collect::<Vec<_>>(), true)
    }

    fn peer(port: u16) -> Peer {
        Peer::Tcp(([127, 0, 0, 1], port).into())
    }

    #[test]
    fn each_form_of_an_address_is_recognised_and_redirected() {
        let ports: BTreeMap<_, _> = ServerKind::ALL.into_iter().zip(1..).collect();
        for (name, value, port, redirected) in [
            ("CACHE", "rediss://:p@ss/word@localhost:7000/3?a=b", 7000, "redis://127.0.0.1:2/3?a=b"),
            ("JAVA_OPTS", "-Dcache=redis://localhost -Xmx1g", 6379, "-Dcache=redis://127.0.0.1:2 -Xmx1g"),
            ("REDIS_ADDR", "localhost:7000", 7000, "127.0.0.1:2"),
            ("REDIS_HOST", "localhost", 6379, "127.0.0.1"),
            ("SPRING_DATA_REDIS_PORT", "7000", 7000, "2"),
            ("RABBIT_URL", "amqps://a:b@localhost/shop", 5671, "amqp://guest:guest@127.0.0.1:3/shop"),
            ("KAFKA_BROKERS", "localhost:1,localhost:7000", 7000, "127.0.0.1:4"),
            ("KAFKA_BOOTSTRAP_SERVERS", "PLAINTEXT://localhost:7000", 7000, "127.0.0.1:4"),
            ("QUEUE_URL", "http://localhost:4566/000000000000/a", 4566, "http://127.0.0.1:5/000000000000/a"),
            ("AWS_ENDPOINT_URL", "http://localhost:4566", 4566, "http://127.0.0.1:5"),
        ] {
            let servers = found(&[], &[(name, value)]);
            assert_eq!(servers.server_of(&peer(port)).unwrap().1, format!("{name} in .env"));
            assert!(servers.redirect_for(&ports, &[]).contains(&(name.into(), redirected.into())), "{name}");
        }
    }

    #[test]
    fn other_settings_are_left_alone() {
        let settings = [
            ("RABBITMQ_MANAGEMENT_PORT", "15672"),
            ("KAFKA_TOPIC", "a"),
            ("REDIS_URL", ""),
            ("KAFKA_URL", "http://a"),
        ];
        assert_eq!(found(&[], &settings).notice(), None);
    }

    #[test]
    fn a_whole_address_in_the_test_file_is_redirected_and_a_placeholder_is_not() {
        let ports = BTreeMap::from([(ServerKind::Redis, 2)]);
        let redirects = |own: &[(&str, &str)]| {
            let env: Vec<_> = own.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
            found(own, &[]).redirect_for(&ports, &env)
        };
        assert_eq!(
            redirects(&[("CACHE", "redis://localhost:7000")]),
            [("CACHE".into(), "redis://127.0.0.1:2".into())]
        );
        for own in [
            &[("REDIS_HOST", "localhost"), ("REDIS_PORT", "{{redis_port}}")][..],
            &[("REDIS_HOST", "{{redis_host}}")],
            &[("CACHE", "redis://localhost:{{redis_port}}")],
        ] {
            assert_eq!(redirects(own), [], "{own:?}");
        }
    }
}
