//! Finds the project's Debezium connectors, in JSON, scripts, YAML or properties, and translates each into a `[[cdc]]`.

use std::path::Path;

use super::compose::Place;
use super::container::{Container, Kind};
use super::env::Env;
use super::files::{self, pattern};
use super::spring;

const CLASS: &str = "io.debezium.connector.postgresql.PostgresConnector";
const EXTENSIONS: [&str; 7] = ["json", "sh", "yml", "yaml", "properties", "http", ""];
const DEFAULT_ROUTE: &str = "(?<routedByValue>.*)";
const DEPTH_MAX: usize = 6;
const CONNECTORS_MAX: usize = 32;
/// An option of the outbox event router, and the key of `[[cdc]]` for it.
const COLUMNS: [(&str, &str); 4] = [
    ("table.field.event.id", "id_column"),
    ("route.by.field", "type_column"),
    ("table.field.event.key", "key_column"),
    ("table.field.event.payload", "payload_column"),
];

pub(super) struct Connector {
    pub place: Place,
    /// Each under the name of a variable, since Debezium Server takes them in that form too.
    options: Env,
}

pub(super) fn connectors(root: &Path, containers: &[Container]) -> Vec<Connector> {
    let mut all = Vec::new();
    for container in containers.iter().filter(|container| container.kind() == Kind::Debezium) {
        let options = container.variables().into_iter().map(|(name, value)| (option_name(&name), value));
        all.push(Connector { place: container.place.clone(), options: options.collect() });
    }
    for file in files::below(root, DEPTH_MAX).filter(|file| EXTENSIONS.contains(&files::extension(file))) {
        let text = files::read(&file);
        if text.contains(CLASS) {
            all.extend(in_text(&file, &text));
        }
    }
    all.retain(|connector| connector.option("connector.class") == Some(CLASS));
    all.truncate(CONNECTORS_MAX);
    all
}

/// The table that a pattern names, or else those of `created` that it matches.
pub(super) fn tables_matching(pattern: &str, created: &[String]) -> Vec<String> {
    let short = |table: &str| table.trim_start_matches("public.").to_owned();
    if pattern!(r"^[\w-]+(\\*\.[\w-]+)?$").is_match(pattern) {
        return vec![short(&pattern.replace('\\', ""))];
    }
    let Ok(regex) = regex::Regex::new(&format!("(?i)^(?:{pattern})$")) else { return Vec::new() };
    created.iter().filter(|table| regex.is_match(table)).map(|table| short(table)).collect()
}

fn option_name(key: &str) -> String {
    pattern!("^DEBEZIUM_(SOURCE_)?").replace(&spring::variable_of(key), "").into_owned()
}

/// An option that comes again starts the next connector.
fn in_text(file: &Path, text: &str) -> Vec<Connector> {
    let option =
        pattern!(r#""(\w+\.[\w.]+)"\s*:\s*(?:"([^"]*)"|(\w+))|(?m)^[ \t]*(\w+\.[\w.]+)[ \t]*[=:][ \t]*(.*)"#);
    // A script or a compose file escapes these.
    let text = text.replace("\\\"", "\"").replace("\\$", "$").replace("$$", "$");
    let mut all = Vec::<Connector>::new();
    for parts in option.captures_iter(&text) {
        let mut groups = parts.iter().skip(1).flatten();
        let Some((key, value)) = groups.next().zip(groups.next()) else { continue };
        let name = option_name(key.as_str());
        if all.last().is_none_or(|last| last.options.contains_key(&name)) {
            if all.len() == CONNECTORS_MAX {
                break;
            }
            let line = text[..key.start()].matches('\n').count() + 1;
            all.push(Connector { place: Place { file: file.to_owned(), line }, options: Env::new() });
        }
        if let Some(last) = all.last_mut() {
            last.options.insert(name, value.as_str().trim().trim_matches(['"', '\'']).to_owned());
        }
    }
    all
}

impl Connector {
    pub(crate) fn option(&self, key: &str) -> Option<&str> {
        self.options.get(&spring::variable_of(key)).map(String::as_str)
    }

    /// The names and the regular expressions in its list of tables.
    pub(crate) fn table_patterns(&self) -> impl Iterator<Item = String> {
        let list = self.option("table.include.list").or(self.option("table.whitelist")).unwrap_or("outbox");
        list.split(',').map(|pattern| pattern.trim().replace(r"\\", r"\"))
    }

    /// The prefix of the outbox event router's options.
    fn router(&self) -> Option<&str> {
        let (name, _) = self.options.iter().find(|(_, value)| value.ends_with("outbox.EventRouter"))?;
        Some(name.trim_end_matches("TYPE"))
    }

    fn router_option(&self, key: &str) -> Option<&str> {
        self.option(&format!("{}{key}", self.router()?))
    }

    /// The connector's differences from `[[cdc]]`, each as the rest of a sentence about it.
    pub(crate) fn differences(&self) -> Vec<String> {
        let mut all = Vec::new();
        if self.uses_registry() {
            all.push("encodes by a schema registry; [[cdc]] publishes the payload as it is".to_owned());
        }
        for placement in
            self.router_option("table.fields.additional.placement").unwrap_or_default().split(',')
        {
            match Vec::from_iter(placement.trim().split(':'))[..] {
[column, "envelope", ..] => all.push(format!("puts {column} into an envelope, which is not supported; [[cdc]] publishes the payload alone")),
[column, "partition", ..] => all.push(format!("takes the partition from {column}, which is not supported; [[cdc]] chooses it by the key")),
_ => {}
}
        }
        if self.router_option("route.topic.regex").is_some_and(|regex| regex != DEFAULT_ROUTE) {
            all.push(
                "has a route.topic.regex, which is not supported; correct the topic of its [[cdc]]"
                    .to_owned(),
            );
        }
        all
    }

    /// Its own, or else that of Kafka Connect, which is JSON with a schema unless its container says otherwise.
    fn converter(&self, part: &str, containers: &[Container]) -> &'static str {
        let worker = containers.iter().find(|container| container.kind() == Kind::Debezium);
        let worker = worker.map(Container::variables).unwrap_or_default();
        let (class, schemas) = (format!("{part}.converter"), format!("{part}.converter.schemas.enable"));
        let is_own = self.option(&class).is_some();
        let option = |key: &str| {
            let name = spring::variable_of(key);
            let of_worker = worker.get(&format!("CONNECT_{name}")).or(worker.get(&name)).map(String::as_str);
            if is_own { self.option(key) } else { of_worker }
        };
        match (option(&class), option(&schemas)) {
            (Some(class), _) if !class.ends_with("JsonConverter") => "string",
            (_, Some("false")) => "json",
            _ => "json-with-schema",
        }
    }

    /// Whether it writes Avro or Protobuf by a schema registry.
    fn uses_registry(&self) -> bool {
        self.options.keys().any(|name| name.starts_with("VALUE_CONVERTER_") && name.contains("REGISTRY"))
    }

    /// The keys of `[[cdc]]` besides `database` and `table`, with their values in TOML. None without the outbox router.
    pub(super) fn keys(&self, containers: &[Container]) -> Option<Vec<(&'static str, String)>> {
        self.router()?;
        let option = |key: &str| self.router_option(key);
        let text = |value: &str| super::render::string(value);
        let topic = option("route.topic.replacement")
            .map(|topic| topic.replace("${routedByValue}", "{{aggregatetype}}"));
        let mut keys = Vec::from_iter(topic.map(|topic| ("topic", text(&topic))));
        keys.extend(COLUMNS.iter().filter_map(|(name, key)| Some((*key, text(option(name)?)))));
        let [of_key, of_payload] = ["key", "value"].map(|part| self.converter(part, containers));
        keys.extend((of_payload != "string").then(|| ("converter", text(of_payload))));
        keys.extend((of_key != of_payload).then(|| ("key_converter", text(of_key))));
        if option("table.expand.json.payload") == Some("true") {
            keys.push(("expand_json", "true".into()));
        }
        if option("table.json.payload.null.behavior") == Some("optional_bytes") {
            keys.push(("keep_nulls", "true".into()));
        }
        let placements = option("table.fields.additional.placement").unwrap_or_default().split(',');
        let headers =
            placements.filter_map(|placement| match Vec::from_iter(placement.trim().split(':'))[..] {
                [column, "header", ref alias @ ..] => Some(format!(
                    "{} = {}",
                    super::render::key(alias.first().unwrap_or(&column)),
                    text(column)
                )),
                _ => None,
            });
        let headers = Vec::from_iter(headers);
        keys.extend((!headers.is_empty()).then(|| ("headers", format!("{{ {} }}", headers.join(", ")))));
        Some(keys)
    }
}
