//! Plans the command and the variables of one `[[service]]` or `[[worker]]`.

use std::path::Path;

use super::addresses::{Names, Network, Wiring};
use super::env::{self, Env};
use super::files::{self, pattern};
use super::package::Package;
use super::programs::{self, Program, Toolchain};
use super::system::Process;
use super::{brokers, secrets, spring, telemetry, variables, watchers};

/// Where Spring Cloud looks for a service without a server for discovery.
const INSTANCES: &str = "spring.cloud.discovery.client.simple.instances";
/// What a build file mentions, and the variable for its port.
const JAVA_PORTS: [(&str, &str); 3] = [
    ("io.quarkus", "QUARKUS_HTTP_PORT"),
    ("io.micronaut", "MICRONAUT_SERVER_PORT"),
    ("springframework", "SERVER_PORT"),
];

/// The addresses in its settings, and the services that it finds by their names in Spring Cloud.
pub(super) fn wire(program: &Program<'_>, network: &Network<'_>, names: &Names<'_>) -> Wiring {
    let own = network.programs.iter().position(|other| std::ptr::eq(other, program));
    let mut wiring = network.wire(own, &program.settings(), names);
    for value in wiring.env.values_mut() {
        *value = secrets::without_shapes(value);
    }
    if !program.is_spring() || !pattern!("consul-discovery|eureka-client").is_match(&program.manifests) {
        return wiring;
    }
    let resources = files::below(&program.home.join("src/main/resources"), 1).map(|file| files::read(&file));
    let text = String::from_iter(resources) + &program.code;
    let called = pattern!(r#"(?:lb://|"http://|@FeignClient\((?:\w+\s*=\s*)?")([\w-]+)"#);
    let mut instances = serde_json::Map::new();
    for parts in called.captures_iter(&text) {
        let is_named = |other: &Program<'_>| {
            other
                .settings()
                .get("SPRING_APPLICATION_NAME")
                .is_some_and(|name| name.eq_ignore_ascii_case(&parts[1]))
        };
        if let Some(index) = network.programs.iter().position(is_named) {
            wiring.calls.insert(index);
            instances.insert(format!("{INSTANCES}.{}[0].uri", &parts[1]), (names.program)(index).into());
        }
    }
    if !instances.is_empty() {
        // No other variable can have a dash in a key.
        wiring
            .env
            .insert("SPRING_APPLICATION_JSON".into(), format!("{:#}", serde_json::Value::from(instances)));
    }
    wiring
}

/// The result lacks its name and its database.
pub(super) fn plan(
    program: &Program<'_>,
    wiring: Wiring,
    start: Option<String>,
    serves_http: bool,
    has_database: bool,
    from: &Path,
) -> Process {
    let Wiring { env: addresses, mut notes, .. } = wiring;
    let settings = program.settings();
    let mut env = program.public_env();
    let folder = match program.module.toolchain {
        Toolchain::Maven | Toolchain::Gradle => from,
        Toolchain::Go => program.module.go_root(),
        Toolchain::Other => &program.module.folder,
    };
    for value in env.values_mut().filter(|value| value.starts_with('/') && value.len() > 1) {
        if let Some(path) = program.container.and_then(|own| own.local(&*value)).filter(|path| path.exists())
        {
            *value = files::relative(folder, &path);
        }
    }
    env.extend(usual_variables(program, &settings, has_database));
    let ports = ports(program, &settings, &addresses, serves_http);
    if ports.values().any(|port| !port.contains("{{port}}")) {
        notes.push("The port 0 stands for any free one, so that its copies can run side by side.".into());
    }
    let gets_free_port = !ports.is_empty();
    env.extend(ports);
    env.extend(telemetry::switches(&program.manifests, program.settings()));
    env.extend(addresses);
    if program.is_spring() {
        let switches = spring::SWITCHES.iter().filter(|(library, _)| program.manifests.contains(library));
        env.extend(switches.map(|(_, name)| ((*name).to_owned(), "false".to_owned())));
    }
    let command = start.unwrap_or_else(|| {
        notes.push(super::NO_COMMAND.into());
        super::COMMAND_GAP.into()
    });
    let hidden =
        Vec::from_iter(env.iter().filter(|(_, value)| env::is_hidden(value)).map(|(name, _)| &**name));
    if !hidden.is_empty() {
        notes.push(format!(
            "These values of your .env or other private files are not copied: {}. Set those that it needs.",
            hidden.join(", ")
        ));
    }
    if env::is_hidden(&command) {
        notes.push("Its command has a private file's value, which is not copied; fill it in.".into());
    }
    let package = Package::of(&program.module.folder);
    if watchers::is_watcher(&package.expand(command.rsplit("&& ").next().unwrap_or_default())) {
        notes.push("Its command watches files; change it to one that only runs the program.".into());
    }
    notes.extend(package.install_note(from).filter(|_| program.module.toolchain == Toolchain::Other));
    let broker = brokers::client(&program.manifests, &program.code).map(|(_, broker)| broker);
    // Only a test that names SQS gives its processes an endpoint without TLS.
    if broker.is_some_and(|broker| broker.placeholder == "sqs_url")
        && !env.values().any(|value| value.contains("{{sqs_url}}"))
    {
        env.insert("AWS_ENDPOINT_URL_SQS".into(), "{{sqs_url}}".into());
    }
    let gets_port = env.values().chain([&command]).any(|text| text.contains("{{port}}"));
    let is_relay = !serves_http && has_database && program.polls_a_table();
    let listens = serves_http || is_relay && !gets_free_port && program.port().is_some();
    let is_fixed = listens && !gets_port && !pattern!(r#"["'.]PORT\b"#).is_match(&program.code);
    let fixed_port = program.port().filter(|_| is_fixed);
    if is_fixed && fixed_port.is_none() {
        notes.push("Unless it listens on PORT, add the key port with the one in its code.".into());
    }
    Process {
        name: String::new(),
        database: None,
        is_enabled: true,
        is_relay,
        broker,
        has_two_copies: false,
        is_slow_to_start: program.is_java(),
        fixed_port,
        serves_http,
        command,
        env,
        notes,
    }
}

/// The variables that its framework or its code reads, and that no file sets.
fn usual_variables(program: &Program<'_>, settings: &Env, has_database: bool) -> Env {
    let is_of_framework =
        |name: &str| pattern!(r"^(SPRING|QUARKUS|MICRONAUT|DATASOURCES|KAFKA_BOOTSTRAP)_").is_match(name);
    let all = variables::of(&program.home).into_iter().filter(|(name, value)| {
        !settings.contains_key(name)
            && (has_database || !value.contains("{{database"))
            && (!program.is_java() || is_of_framework(name))
    });
    all.map(|(name, value)| (name, value.to_owned())).collect()
}

/// The variables that say where it listens. A second port, as for metrics, becomes any free one.
fn ports(program: &Program<'_>, settings: &Env, addresses: &Env, serves_http: bool) -> Env {
    let own = program.port().map(|port| port.to_string());
    let mut env = Env::new();
    for (name, value) in settings.iter().filter(|(name, _)| !addresses.contains_key(*name)) {
        let Some(parts) = pattern!(r"^((?:0\.0\.0\.0|localhost|127\.0\.0\.1)?:)?(\d+)$").captures(value)
        else {
            continue;
        };
        let is_port = pattern!(r"(?i)(PORT|ADDR|ADDRESS|LISTEN|BIND)$").is_match(name);
        let is_own = own.as_deref() == Some(&parts[2]) && is_port;
        let is_second = is_port && programs::is_side_port(name);
        let port = match serves_http {
            true if is_own => "{{port}}",
            false if is_own || programs::is_http_port(name) => "0",
            _ if is_second => "0",
            _ => continue,
        };
        env.insert(name.clone(), format!("{}{port}", parts.get(1).map_or("", |host| host.as_str())));
    }
    let framework =
        JAVA_PORTS.iter().find(|(group, _)| program.is_java() && program.manifests.contains(group));
    env.extend(
        framework
            .map(|(_, name)| ((*name).to_owned(), if serves_http { "{{port}}" } else { "0" }.to_owned())),
    );
    let read = pattern!(r#"(?:env\.|[Ee]nv\w*[(\[]["']|env:")([A-Z_]+_PORT)\b"#).captures_iter(&program.code);
    let unset = read
        .map(|parts| parts[1].to_owned())
        .filter(|name| programs::is_http_port(name) && !settings.contains_key(name));
    env.extend(unset.filter(|_| serves_http).map(|name| (name, "{{port}}".to_owned())));
    env
}
