//! Describes the scratch database to PostgreSQL's own programs.

use sqlx::ConnectOptions;

use super::Scratch;

/// The parameters of a URL about TLS, and libpq's variable for each.
const TLS: [(&str, &str); 4] = [
    ("sslmode", "PGSSLMODE"),
    ("sslrootcert", "PGSSLROOTCERT"),
    ("sslcert", "PGSSLCERT"),
    ("sslkey", "PGSSLKEY"),
];

impl Scratch {
    /// The variables with which libpq connects to it under the setup's login.
    pub(crate) fn environment(&self) -> Vec<(&'static str, String)> {
        let options = &self.target.options;
        let host = match options.get_socket() {
            Some(folder) => folder.display().to_string(),
            None => options.get_host().trim_matches(['[', ']']).to_owned(),
        };
        let mut variables = vec![
            ("PGHOST", host),
            ("PGPORT", options.get_port().to_string()),
            ("PGUSER", self.target.user.clone()),
            ("PGPASSWORD", self.target.password.clone()),
            ("PGDATABASE", self.name.clone()),
        ];
        variables.extend(options.get_options().map(|options| ("PGOPTIONS", options.to_owned())));
        // sqlx panics on hosts and users that a URL cannot hold.
        let url = options.clone().host("host").username("user").to_url_lossy();
        for (parameter, value) in url.query_pairs() {
            if let Some((_, variable)) = TLS.iter().find(|(name, _)| *name == parameter) {
                variables.push((variable, value.strip_prefix("file: ").unwrap_or(&value).to_owned()));
            }
        }
        variables
    }

    /// Whether the setup has created a role that is dropped with the database.
    pub(crate) fn has_created_roles(&self) -> bool {
        !self.roles.created().is_empty()
    }
}
