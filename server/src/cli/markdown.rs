//! Writes the file of `--markdown`: the text of Share's Copy as Markdown, for a pull request or a CI job's summary.

use app::pictures::share::Story;
use app::playground::labels as words;
use service_test_cli::report::without_colours;

/// The size of a report. GitHub takes a comment of 65,536 characters, and a job's summary of 1 MiB.
const REPORT_BYTES_MAX: usize = 60_000;
/// The part of that size which is kept for the line on results that are left out.
const LAST_LINE_BYTES: usize = 200;
/// The most lines of an error's message. The later ones are a process's output.
const ERROR_LINES_MAX: usize = 30;
const SHORTENED: &str = "The rest is left out to keep this report short. The command's own output has it.";

/// The first line of a report. It is invisible, and tells the report from a file that must not be replaced.
pub(super) const CHECK_MARK: &str = "<!-- interleave check -->";
pub(super) const TEST_MARK: &str = "<!-- interleave test -->";

/// The stories in their order. One that does not fit keeps only its verdict, and if even that does not fit, it is counted.
pub(super) fn document(mark: &str, stories: &[Story]) -> String {
    let mut text = format!("{mark}\n");
    for (index, story) in stories.iter().enumerate() {
        let room = (REPORT_BYTES_MAX - LAST_LINE_BYTES).saturating_sub(text.len());
        let mut section = story.markdown();
        if section.len() >= room {
            section = shortened(story).markdown();
        }
        if section.len() >= room {
            let left_out = stories.len() - index;
            return format!("{text}\nResults that are left out to keep this report short: {left_out}.\n");
        }
        text += "\n";
        text += &section;
    }
    text
}

/// Names the file in the headline, because a job's summary may hold the results of several commands.
pub(super) fn with_file(story: Story, file: &str) -> Story {
    Story { headline: format!("{} ({file})", story.headline), ..story }
}

/// Tells why a file could not be checked or tested.
pub(super) fn no_result(message: &str) -> Story {
    let message = without_colours(message);
    let mut lines = message.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned);
    let values = lines.next();
    let mut notes: Vec<String> = lines.by_ref().take(ERROR_LINES_MAX).collect();
    if lines.next().is_some() {
        notes.push(SHORTENED.to_owned());
    }
    Story { headline: words::NO_RESULT.to_owned(), values, notes, ..Story::default() }
}

fn shortened(story: &Story) -> Story {
    Story {
        verdict: story.verdict,
        headline: story.headline.clone(),
        values: story.values.clone(),
        notes: vec![SHORTENED.to_owned()],
        engines: story.engines.clone(),
        ..Story::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn story(notes: usize) -> Story {
        Story {
            headline: "Broken: the rule".into(), notes: vec!["é".repeat(500); notes], ..Story::default()
        }
    }

    #[test]
    fn a_report_is_the_text_of_share_below_its_mark() {
        assert_eq!(document(TEST_MARK, &[story(1)]), format!("{TEST_MARK}\n\n{}", story(1).markdown()));
    }

    #[test]
    fn a_story_that_is_too_long_keeps_its_verdict_and_leaves_room_for_the_next() {
        let text = document(TEST_MARK, &[story(100), story(1)]);
        assert_eq!(text.matches("## Broken: the rule").count(), 2);
        assert_eq!(text.matches(SHORTENED).count(), 1);
        assert!(text.ends_with(&story(1).markdown()), "{text}");
    }

    #[test]
    fn results_beyond_the_limit_are_counted() {
        let text = document(TEST_MARK, &vec![story(1); 1_000]);
        let left_out = 1_000 - text.matches("## Broken").count();
        assert!(text.len() <= REPORT_BYTES_MAX, "{}", text.len());
        assert!(text.ends_with(&format!("short: {left_out}.\n")), "{text}");
    }
}
