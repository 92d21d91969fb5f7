//! Texts for a static site: its notice, and its page on how to start a server.

/// The link in the notice, and the title of the page.
pub const TITLE: &str = "Run it yourself";
pub const ABOUT: &str = "The live shop, the labs, the challenges, the exercises and the tests of your own code run real \
    transactions. They need Interleave on your machine.";
pub const GET_SOURCE: &str = "Get Interleave's source, and open a terminal in its folder.";
pub const WITH_DOCKER: &str = "Build and start it with Docker:";
pub const DOCKER_COMMAND: &str = "docker compose up";
pub const WITH_RUST: &str = "Or with Rust:";
pub const RUST_COMMAND: &str = "./dev";
pub const OPEN: &str = "Open the link that it prints.";
/// Precedes the path of the link that led here.
pub const WANTED: &str = "Your link leads to this path on that server:";
pub const INSTALLED: &str = "If `interleave` is already installed, run `interleave serve --open`.";
pub const REPOSITORY: &str = "Source and manual";
/// Stands in for the state of a scene's connection.
pub const RECORDED: &str = "Recorded";
pub const NOT_LOADED: &str = "The recording could not be loaded. Check your connection, and try again.";
/// Describes the section Dashboard on the home page.
pub const DASHBOARD: &str = "Each scene plays one failure and its fix, beside the SQL that ran.";
/// The button for an unknown address. The home page lists the scenes in place of the labs.
pub const TO_HOME: &str = "All scenes";
/// A button of the home page and of this page.
pub const TO_LESSONS: &str = "Open the lessons";
/// The introduction of the list of lessons.
pub const ABOUT_LESSONS: &str = "Each lesson builds on the last. You play a scene, and predict real runs. Your progress \
    stays in this browser.";

/// Stands in for the picture of a question whose database the export did not have.
pub fn lacks(store: &str) -> String {
    format!(
        "This site was recorded without {store}, so this run has no picture. You can still answer: our tests confirm the result on {store}."
    )
}

/// The notice on every page.
pub fn notice(databases: &[String]) -> String {
    format!("This site plays recordings of real runs on {}. ", databases.join(" and "))
}

pub fn clone_command(repository: &str) -> String {
    format!("git clone {repository} interleave\ncd interleave")
}
