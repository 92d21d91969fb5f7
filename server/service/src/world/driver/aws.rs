//! Gives a process that uses `{{sqs_url}}` dummy AWS credentials, and hides the user's real ones.

/// Inherited variables with this prefix are removed, because they may lead to real AWS credentials.
const VARIABLE_PREFIX: &str = "AWS_";
const REGION: &str = "us-east-1";
const NO_FILE: &str = "/dev/null";

pub fn inherited() -> Vec<String> {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    names.filter(|name| name.starts_with(VARIABLE_PREFIX)).collect()
}

pub fn variables(sqs_url: &str) -> impl Iterator<Item = (String, String)> {
    let variables = [
        ("AWS_ACCESS_KEY_ID", "interleave"),
        ("AWS_SECRET_ACCESS_KEY", "interleave"),
        ("AWS_REGION", REGION),
        ("AWS_DEFAULT_REGION", REGION),
        ("AWS_ENDPOINT_URL_SQS", sqs_url),
        ("AWS_CONFIG_FILE", NO_FILE),
        ("AWS_SHARED_CREDENTIALS_FILE", NO_FILE),
        ("BOTO_CONFIG", NO_FILE),
        ("AWS_EC2_METADATA_DISABLED", "true"),
    ];
    variables.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned()))
}
