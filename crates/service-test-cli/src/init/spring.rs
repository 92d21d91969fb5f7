//! Reads the configuration of a Spring Boot application, and finds the variables that override it.

use std::path::Path;

use text::dotenv::braced;

use super::env::Env;
use super::files::{self, pattern};
use super::yaml::{self, Node, Value};

const NESTING_MAX: usize = 4;
const VALUE_BYTES_MAX: usize = 4 * 1024;
const PROFILES_MAX: usize = 8;

/// What a build file mentions, and the variable that keeps it from a server which the test does not have.
pub(super) const SWITCHES: [(&str, &str); 4] = [
    ("spring-cloud-starter-consul", "SPRING_CLOUD_CONSUL_ENABLED"),
    ("eureka-client", "EUREKA_CLIENT_ENABLED"),
    ("spring-boot-docker-compose", "SPRING_DOCKER_COMPOSE_ENABLED"),
    ("micrometer-tracing", "MANAGEMENT_TRACING_ENABLED"),
];

/// The properties of a module with this environment, each under the name of the variable that overrides it.
pub(super) fn settings(module: &Path, env: &Env) -> Env {
    let mut properties = Env::new();
    load(module, "application", &[], &mut properties);
    let active = resolve("${spring.profiles.active:}", &properties, env, NESTING_MAX);
    let profiles = Vec::from_iter(active.split(',').map(str::trim).take(PROFILES_MAX));
    load(module, "application", &profiles, &mut properties);
    for profile in &profiles {
        load(module, &format!("application-{profile}"), &profiles, &mut properties);
    }
    let mut settings = Env::new();
    for (key, written) in &properties {
        // A variable for one item of a list would replace the whole list.
        let name = match pattern!(r"^\$\{([A-Z0-9_]+)[:}]").captures(written) {
            _ if !key.contains(['[', '%']) => variable_of(key),
            Some(parts) if written.ends_with('}') => parts[1].to_owned(),
            _ => continue,
        };
        settings.insert(name, resolve(written, &properties, env, NESTING_MAX));
    }
    settings
}

pub(super) fn variable_of(key: &str) -> String {
    key.replace(['.', '-'], "_").to_uppercase()
}

/// A file that cannot be parsed is left out; Spring will name its mistake.
fn load(module: &Path, stem: &str, profiles: &[&str], properties: &mut Env) {
    let text = |ending: &str| files::read(&module.join(format!("src/main/resources/{stem}.{ending}")));
    let mut documents = Vec::new();
    for node in ["yaml", "yml"].iter().flat_map(|ending| yaml::documents(&text(ending)).unwrap_or_default()) {
        flatten("", &node, documents.push_mut(Env::new()));
    }
    for part in text("properties").replace("\\\n", "").split("\n#---") {
        let pairs = pattern!(r"(?m)^[ \t]*([^#!\s=:][^\s=:]*)[ \t]*[=:][ \t]*(.*)").captures_iter(part);
        documents.push(
            pairs
                .map(|pair| {
                    (pair[1].trim_start_matches("%prod.").to_owned(), pair[2].trim().replace("\\:", ":"))
                })
                .collect(),
        );
    }
    for document in documents {
        let condition = document.get("spring.config.activate.on-profile").or(document.get("spring.profiles"));
        let applies = |name: &str| {
            name.strip_prefix('!').map_or(profiles.contains(&name), |name| !profiles.contains(&name))
        };
        if condition.is_none_or(|names| names.split([',', '|']).map(str::trim).any(applies)) {
            properties.extend(document);
        }
    }
}

fn flatten(key: &str, node: &Node, properties: &mut Env) {
    match &node.value {
        Value::Null => {}
        Value::Text(text) => drop(properties.insert(key.to_owned(), (**text).to_owned())),
        Value::List(items) if let Some(texts) = items.iter().map(Node::text).collect::<Option<Vec<_>>>() => {
            properties.insert(key.to_owned(), texts.join(","));
        }
        Value::List(items) => {
            items
                .iter()
                .enumerate()
                .for_each(|(index, item)| flatten(&format!("{key}[{index}]"), item, properties));
        }
        Value::Map(entries) => {
            for (name, child) in entries.iter() {
                flatten(format!("{key}.{name}").trim_start_matches('.'), child, properties);
            }
        }
    }
}

/// Fills `${name:default}`.
fn resolve(text: &str, properties: &Env, env: &Env, levels: usize) -> String {
    let (mut filled, mut rest) = (String::new(), text);
    while let Some(start) = rest.find("${").filter(|_| levels > 0 && filled.len() < VALUE_BYTES_MAX) {
        let Some((reference, later)) = braced(&rest[start + 1..]) else { break };
        let (name, default) =
            reference.split_once(':').map_or((reference, None), |(name, value)| (name, Some(value)));
        let value = env.get(&variable_of(name)).or(properties.get(name)).map(String::as_str).or(default);
        filled += &rest[..start];
        filled += &value
            .map_or_else(|| format!("${{{name}}}"), |value| resolve(value, properties, env, levels - 1));
        rest = later;
    }
    filled + rest
}
