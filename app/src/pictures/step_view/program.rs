//! Shows the code that the sessions run, with each session's cursor at its next line.

use leptos::prelude::*;

use super::lanes::colour;
use crate::platform::reactive::Each;
use crate::ui::highlight;

const PROGRAM: &str = "Program";

/// The id of the line that has the first cursor.
const CURSOR: &str = "step-cursor";

/// A listing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Program {
    /// The listing's test id.
    pub testid: &'static str,
    /// Each line with its number in the source.
    pub lines: Vec<(usize, String)>,
    /// For each session that has a next step: its lane, and that step's line.
    pub cursors: Vec<(usize, usize)>,
    /// The class's pages have no style for the colours of SQL.
    is_coloured: bool,
}

impl Program {
    /// A whole text, without cursors.
    pub fn of(testid: &'static str, text: &str) -> Self {
        let lines = (1..).zip(text.trim_end().lines().map(str::to_owned)).collect();
        Self { testid, lines, cursors: Vec::new(), is_coloured: false }
    }

    /// As [`Self::of`], in the colours of SQL.
    pub(crate) fn coloured(testid: &'static str, text: &str) -> Self {
        Self { is_coloured: true, ..Self::of(testid, text) }
    }

    /// Sets a cursor for each lane that has a next line.
    #[must_use]
    pub fn with_cursors(self, next_lines: impl IntoIterator<Item = Option<usize>>) -> Self {
        let cursors = next_lines.into_iter().enumerate().filter_map(|(lane, line)| Some((lane, line?)));
        Self { cursors: cursors.collect(), ..self }
    }

    pub(super) fn view(self, lanes: &[String]) -> AnyView {
        let Self { testid, lines, cursors, is_coloured } = self;
        let line = |(number, text): (usize, String)| {
            let cursor = |(lane, _): &(usize, usize)| {
                let name = lanes.get(*lane)?.clone();
                Some(view! { <b class="step-cursor" data-lane=colour(*lane)>{name}</b> }.into_any())
            };
            let here = cursors.iter().filter(|(_, line)| *line == number).filter_map(cursor).each();
            let id = cursors.first().is_some_and(|(_, line)| *line == number).then_some(CURSOR);
            // The indentation is separate, so that a wrapped line continues below its own start.
            let (indent, code) = text.split_at(text.len() - text.trim_start().len());
            let code = if is_coloured { highlight::view(code) } else { code.to_owned().into_any() };
            view! { <div id=id><span>{indent.to_owned()}</span><code>{code}</code>{here}</div> }
        };
        let lines = lines.into_iter().map(line).each();
        view! {
            <div class="step-program">
                <h3>{PROGRAM}</h3>
                <div class="step-listing" role="group" tabindex="0" aria-label=PROGRAM data-testid=testid>{lines}</div>
            </div>
        }
        .into_any()
    }
}
