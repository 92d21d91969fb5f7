//! Switches a program's telemetry off. An exporter's connections and timers would leave the test undecided.

use super::env::Env;
use super::files::pattern;

/// The address that replaces a collector's. A program may insist on one, and nothing listens on the discard port.
pub(super) const NO_COLLECTOR: &str = "127.0.0.1:9";

struct Library {
    /// A part of its package's name.
    package: &'static str,
    /// The start of its variables.
    prefix: &'static str,
    switches: &'static [(&'static str, &'static str)],
}

const LIBRARIES: [Library; 7] = [
    // The SDK for Go has no main switch, but a span that is not sampled is not exported.
    Library {
        package: "opentelemetry",
        prefix: "OTEL_",
        switches: &[
            ("OTEL_SDK_DISABLED", "true"),
            ("OTEL_TRACES_SAMPLER", "always_off"),
            ("OTEL_TRACES_EXPORTER", "none"),
            ("OTEL_METRICS_EXPORTER", "none"),
            ("OTEL_LOGS_EXPORTER", "none"),
        ],
    },
    Library {
        package: "quarkus-opentelemetry",
        prefix: "QUARKUS_OTEL_",
        switches: &[("QUARKUS_OTEL_SDK_DISABLED", "true")],
    },
    Library {
        package: "micrometer-registry-otlp",
        prefix: "MANAGEMENT_OTLP_",
        switches: &[("MANAGEMENT_OTLP_METRICS_EXPORT_ENABLED", "false")],
    },
    Library { package: "sentry", prefix: "SENTRY_", switches: &[("SENTRY_DSN", "")] },
    Library { package: "dd-trace", prefix: "DD_", switches: &[("DD_TRACE_ENABLED", "false")] },
    Library { package: "newrelic", prefix: "NEW_RELIC_", switches: &[("NEW_RELIC_ENABLED", "false")] },
    Library { package: "jaeger-client", prefix: "JAEGER_", switches: &[("JAEGER_DISABLED", "true")] },
];

/// The switches of the libraries that a program uses, its own, such as `TRACING_ENABLED`, and its collectors' addresses.
pub(super) fn switches(manifests: &str, settings: Env) -> Env {
    let is_used = |library: &&Library| {
        manifests.contains(library.package) || settings.keys().any(|name| name.starts_with(library.prefix))
    };
    let of_libraries = LIBRARIES.iter().filter(is_used).flat_map(|library| library.switches);
    let mut env = Env::from_iter(of_libraries.map(|&(name, value)| (name.to_owned(), value.to_owned())));
    let collector = pattern!(
        r"(^|_)(OTEL|OTLP|JAEGER|ZIPKIN|TRACING|TELEMETRY)_(\w+_)?(UR[LI]|ENDPOINT|HOST|ADDR|ADDRESS|COLLECTOR)$"
    );
    for (name, address) in
        settings.iter().filter(|(name, value)| collector.is_match(name) && !value.is_empty())
    {
        let nowhere = match address.split_once("://") {
            Some((scheme, _)) => format!("{scheme}://{NO_COLLECTOR}"),
            None if address.contains(':') => NO_COLLECTOR.to_owned(),
            None => "127.0.0.1".to_owned(),
        };
        env.insert(name.clone(), nowhere);
    }
    let switch = pattern!(r"(^|_)((OTEL|TRACING|TELEMETRY)_ENABLED?|ENABLE_(OTEL|TRACING|TELEMETRY))$");
    for (name, value) in settings.into_iter().filter(|(name, _)| switch.is_match(name)) {
        env.insert(name, if value.parse::<u8>().is_ok() { "0" } else { "false" }.to_owned());
    }
    env
}
