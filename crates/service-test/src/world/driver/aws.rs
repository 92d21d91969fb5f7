//! Gives a process dummy AWS credentials, and hides the user's real ones. A test file's `env` may set its own.

/// Inherited variables that begin like these are removed, because they lead to real credentials.
const CREDENTIAL_PREFIXES: [&str; 11] = [
    "AWS_ACCESS_KEY",
    "AWS_BEARER_TOKEN",
    "AWS_CONTAINER_",
    "AWS_CREDENTIAL",
    "AWS_DEFAULT_PROFILE",
    "AWS_PROFILE",
    "AWS_ROLE_",
    "AWS_SECRET_",
    "AWS_SECURITY_TOKEN",
    "AWS_SESSION_TOKEN",
    "AWS_WEB_IDENTITY_",
];
const REGION: &str = "us-east-1";
const NO_FILE: &str = "/dev/null";

pub(crate) fn inherited_credentials() -> Vec<String> {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    names.filter(|name| CREDENTIAL_PREFIXES.iter().any(|prefix| name.starts_with(prefix))).collect()
}

pub(super) fn variables(sqs_url: Option<&str>) -> impl Iterator<Item = (String, String)> {
    let variables = [
        ("AWS_ACCESS_KEY_ID", "interleave"),
        ("AWS_SECRET_ACCESS_KEY", "interleave"),
        ("AWS_REGION", REGION),
        ("AWS_DEFAULT_REGION", REGION),
        ("AWS_CONFIG_FILE", NO_FILE),
        ("AWS_SHARED_CREDENTIALS_FILE", NO_FILE),
        ("BOTO_CONFIG", NO_FILE),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ];
    let endpoint = sqs_url.map(|url| ("AWS_ENDPOINT_URL_SQS", url));
    variables.into_iter().chain(endpoint).map(|(name, value)| (name.to_owned(), value.to_owned()))
}
