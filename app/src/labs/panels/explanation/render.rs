//! Renders the explanation of a run as HTML on the server.

use leptos::prelude::*;
use model::explanation::{
    Counted, Explanation, GuaranteeCheck, GuaranteeOutcome, Sentence, SentenceKind, Suggestion,
};
use model::journal::verdict::Verdict;

use crate::labs::state::draft::START_KEY;
use crate::labs::story::{Reasons, SplitCause, UNTESTED};
use crate::ui::icon::{Icon, Sign};
use crate::ui::labels;

/// The most bytes of a headline in normal type. A longer one is set smaller, so that it does not push the timeline down.
const HEADLINE_BYTES_MAX: usize = 200;

/// The stages of the End to end lab: the request, the event and the delivery.
const STAGES: usize = 3;

/// Punctuation that must stay with the preceding word.
const PUNCTUATION: [char; 5] = ['.', ',', ';', ':', ')'];

/// Renders the explanation as separated parts: the sentence above the timeline, the full text, the suggested runs for
/// `next`, the invariants that held by chance, the [`Reasons`] of its story as JSON, and the name
/// and cause of each further violation.
pub fn html(explanation: &Explanation, verdict: Option<&Verdict>) -> String {
    // Views need a reactive owner even if nothing in them changes.
    Owner::new().with(|| {
        let first = headline(&explanation.why).map(|sentence| match sentence.kind {
            // A fault that did not occur is not worth the headline.
            SentenceKind::Untested => {
                let link = explanation
                    .next
                    .first()
                    .map(|step| view! { " " <a href=address(step)>{step.title.clone()}</a> }.to_html());
                UNTESTED.to_owned() + &link.unwrap_or_default()
            }
            // This appears below the statement that every invariant holds.
            SentenceKind::Caveat => but(&line(&sentence.text)),
            SentenceKind::Protection => every_stage(&explanation.why).unwrap_or_else(|| line(&sentence.text)),
            SentenceKind::Cause => cause_line(&sentence.text, verdict),
            _ => line(&sentence.text),
        });
        let first: String =
            [first, given_up(&explanation.why), all_the_same(explanation)].into_iter().flatten().collect();
        let next = explanation.next.iter().filter_map(|step| Some((&step.title, step.spec.as_ref()?)));
        let next = serde_json::to_string(&next.collect::<Vec<_>>()).unwrap_or_default();
        let mut parts = vec![
            first,
            full_text(explanation).to_html(),
            next,
            luck(explanation),
            // A `<` in a name could otherwise end the part.
            serde_json::to_string(&Reasons::of(explanation)).unwrap_or_default().replace('<', "\\u003c"),
        ];
        for cause in explanation.why.iter().skip(1).filter(|sentence| sentence.kind == SentenceKind::Cause) {
            parts.extend(
                cause
                    .about
                    .iter()
                    .flat_map(|name| [name.clone().to_html(), cause_line(&cause.text, verdict)]),
            );
        }
        parts.join(super::BREAK)
    })
}

/// The invariants that held although they have a counterexample, with their names for [`super::was_luck`]. In a comparison,
/// a tick alone would look like a guarantee.
fn luck(explanation: &Explanation) -> String {
    let lucky: Vec<&GuaranteeCheck> =
        explanation.guarantee.iter().filter(|pledge| pledge.is_known_to_break()).collect();
    // Directly below a violation, this would otherwise read as its cause.
    let beside = if explanation.why.iter().any(|sentence| sentence.kind == SentenceKind::Cause) {
        "Not broken here: "
    } else {
        ""
    };
    let alike = lucky.chunk_by(|one, other| one.text == other.text).map(|pledges| {
        let names = pledges.iter().fold(" ".to_owned(), |names, pledge| names + &pledge.invariant + " ");
        let titles: Vec<&str> = pledges.iter().map(|pledge| pledge.title.as_str()).collect();
        let (titles, text) = (format!("{beside}{}.", titles.join(" \u{b7} ")), pledges[0].text.clone());
        view! { <p class="luck" data-invariants=names><b>{titles}</b>" "{text}</p> }.to_html()
    });
    alike.collect()
}

/// Says that operations gave up; the headline alone would make the protection look like a success.
fn given_up(why: &[Sentence]) -> Option<String> {
    headline(why).filter(|sentence| sentence.kind == SentenceKind::Protection)?;
    let mut counts = why.iter().flat_map(|sentence| &sentence.counts);
    let times = counts.find(|count| count.of == Counted::GaveUp)?.times;
    Some(format!(" {}", given_up_text(times)))
}

/// Names what can still break; a headline about a protection would make the strategy look like a complete fix.
fn all_the_same(explanation: &Explanation) -> Option<String> {
    headline(&explanation.why)
        .filter(|sentence| matches!(sentence.kind, SentenceKind::Protection | SentenceKind::Trouble))?;
    let mut lucky = explanation.guarantee.iter().filter(|pledge| pledge.is_known_to_break());
    let said = all_the_same_text(&lucky.next()?.title, lucky.count());
    Some(view! { <span class="all-the-same">{said}</span> }.to_html())
}

/// The headline of a run in which each stage was protected: all protections, in the order in which they acted.
fn every_stage(why: &[Sentence]) -> Option<String> {
    let mut protections: Vec<&Sentence> = why.iter().filter(|sentence| sentence.saved.is_some()).collect();
    protections.sort_by_key(|sentence| sentence.entries.first().copied());
    let texts: Vec<&str> = protections.iter().map(|sentence| sentence.text.as_str()).collect();
    (texts.len() >= STAGES).then(|| line(&texts.join(" ")))
}

/// Renders a cause as a headline. The finding that it begins with is marked, for a page that already shows it.
fn cause_line(text: &str, verdict: Option<&Verdict>) -> String {
    let restated = |text: &str| view! { <span class="restated">{with_buttons(text)}</span> }.to_html();
    match verdict.and_then(|verdict| SplitCause::of(text, verdict)) {
        None => line(text),
        Some(SplitCause { steps: "", .. }) => restated(text),
        Some(SplitCause { anomaly, finding, steps }) => {
            [line(&format!("{anomaly}:")), restated(&format!(" {finding}")), line(steps)].concat()
        }
    }
}

/// Renders a text as a headline.
fn line(text: &str) -> String {
    let words = with_buttons(text);
    if text.len() > HEADLINE_BYTES_MAX {
        view! { <span class="is-long">{words}</span> }.to_html()
    } else {
        words.to_html()
    }
}

/// Returns a suggestion's URL. A workbench or a comparison starts its run at once, as the buttons beside the link do.
fn address(step: &Suggestion) -> String {
    let joint = if step.address.contains('?') { '&' } else { '?' };
    let is_played = ["/labs/", "/compare?"].iter().any(|page| step.address.starts_with(page));
    match is_played {
        true => format!("{}{joint}{START_KEY}=1", step.address),
        false => step.address.clone(),
    }
}

/// The sentence above the timeline. A caveat ranks above a protection, and a protection above a fault.
pub fn headline(why: &[Sentence]) -> Option<&Sentence> {
    let first = why.iter().find(|sentence| sentence.kind == SentenceKind::Caveat).or(why.first())?;
    let protection = why.iter().find(|sentence| sentence.kind == SentenceKind::Protection);
    Some(protection.filter(|_| first.kind == SentenceKind::Trouble).unwrap_or(first))
}

fn full_text(explanation: &Explanation) -> AnyView {
    let mut pledges: Vec<(String, &GuaranteeCheck)> = Vec::new();
    for pledge in &explanation.guarantee {
        // Guarantees with the same text are listed once.
        match pledges.last_mut().filter(|(_, last)| last.text == pledge.text) {
            Some((titles, _)) => *titles += &format!(" \u{b7} {}", pledge.title),
            None => pledges.push((pledge.title.clone(), pledge)),
        }
    }
    let pledges: Vec<AnyView> =
        pledges.into_iter().map(|(titles, pledge)| guarantee_item(titles, pledge)).collect();
    let why: Vec<AnyView> = explanation.why.iter().map(sentence_item).collect();
    let next: Vec<AnyView> = explanation.next.iter().map(next_step).collect();
    view! {
        <div class="explanation-blocks">
            <div>
                <h3>"What happened"</h3>
                <ol class="happened">{why}</ol>
            </div>
            <div>
                <h3>{labels::GUARANTEED}</h3>
                <ul class="pledges">{pledges}</ul>
            </div>
        </div>
        <h3>"Try next"</h3>
        <ul class="try-next">{next}</ul>
    }
    .into_any()
}

fn guarantee_item(titles: String, pledge: &GuaranteeCheck) -> AnyView {
    let (icon, class) = match pledge.outcome {
        GuaranteeOutcome::Held => (Icon::Tick, "is-good"),
        GuaranteeOutcome::HeldThisTime => (Icon::Tick, ""),
        GuaranteeOutcome::Broke => (Icon::Cross, ""),
        GuaranteeOutcome::OutsideItsPremises | GuaranteeOutcome::Contradicted => (Icon::Cross, "is-bad"),
        GuaranteeOutcome::Undecided => (Icon::Question, ""),
        GuaranteeOutcome::NothingGuaranteed => (Icon::Dash, ""),
    };
    view! {
        <li class=class>
            <Sign icon=icon />
            <p>
                <b>{titles}</b>
                " "
                {pledge.text.clone()}
            </p>
        </li>
    }
    .into_any()
}

/// Renders a text whose entry references are buttons that select the entry.
fn with_buttons(text: &str) -> AnyView {
    // No text may be empty, because the server renders that as a space.
    let mut parts = pieces(text).peekable();
    let mut views = Vec::new();
    // Otherwise a full stop after a button could wrap onto its own line.
    let mut taken = 0;
    while let Some(part) = parts.next() {
        match part {
            Ok(seq) => {
                let next = parts.peek().and_then(|next| next.err()).unwrap_or_default();
                taken = next.len() - next.trim_start_matches(PUNCTUATION).len();
                let end = (taken > 0).then(|| next[..taken].to_owned());
                views.push(view! { <span class="cited">{cited(seq)}{end}</span> }.into_any());
            }
            Err(text) => {
                // A lab hides a button together with the space before it.
                let text = &text[std::mem::take(&mut taken)..];
                let before = text.strip_suffix(' ').filter(|_| parts.peek().is_some_and(Result::is_ok));
                let shown = Some(before.unwrap_or(text)).filter(|shown| !shown.is_empty());
                views.extend(shown.map(|shown| shown.to_owned().into_any()));
                views.extend(before.map(|_| view! { <span class="cite-gap">" "</span> }.into_any()));
            }
        }
    }
    views.into_any()
}

fn sentence_item(sentence: &Sentence) -> AnyView {
    let kind = match sentence.kind {
        SentenceKind::Cause => "cause",
        SentenceKind::Caveat => "caveat",
        SentenceKind::Trouble => "trouble",
        SentenceKind::Protection => "protection",
        SentenceKind::Untested => "untested",
        SentenceKind::Undecided => "undecided",
    };
    view! { <li data-kind=kind>{with_buttons(&sentence.text)}</li> }.into_any()
}

/// Splits a sentence into entry numbers (`Ok`) and the texts between them (`Err`).
pub(crate) fn pieces(text: &str) -> impl Iterator<Item = Result<u64, &str>> {
    text.split(['[', ']']).enumerate().filter(|(_, part)| !part.is_empty()).map(|(index, part)| {
        let seq = part.parse().ok().filter(|_| index % 2 == 1);
        seq.ok_or(part)
    })
}

fn cited(seq: u64) -> AnyView {
    view! {
        <button
            type="button"
            class="cite"
            aria-label=entry(seq)
            data-testid=format!("story-{seq}")
            data-seq=seq.to_string()
        >
            {seq}
        </button>
    }
    .into_any()
}

fn next_step(step: &Suggestion) -> AnyView {
    view! {
        <li>
            <a href=address(step)>{step.title.clone()}</a>
            <p>{step.text.clone()}</p>
        </li>
    }
    .into_any()
}

/// An entry by its number.
fn entry(seq: u64) -> String {
    format!("Entry {seq}")
}

/// Follows the first sentence if operations ran out of attempts.
fn given_up_text(times: u64) -> String {
    format!("But {} out of attempts.", crate::ui::units::count(times, "operation ran", "operations ran"))
}

/// Follows the first sentence if an invariant with a known counterexample held; `more` counts further ones.
fn all_the_same_text(title: &str, more: usize) -> String {
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    format!(" This strategy can still break \u{201c}{title}\u{201d}{more}.")
}

/// Introduces a caveat in the line above the timeline.
fn but(caveat: &str) -> String {
    format!("Caveat: {caveat}")
}

#[cfg(test)]
mod tests {
    use super::super::SEQ;
    use super::*;

    #[test]
    fn headline_counts_operations_that_gave_up() {
        let sentence = |kind, text: &str, counts| Sentence {
            saved: None,
            kind,
            text: text.into(),
            entries: Vec::new(),
            about: Vec::new(),
            counts,
        };
        let gave_up = vec![model::explanation::Count { of: Counted::GaveUp, times: 83 }];
        let why = vec![
            sentence(SentenceKind::Protection, "It held.", Vec::new()),
            sentence(SentenceKind::Trouble, "One gave up.", gave_up),
        ];
        let html = html(&Explanation { guarantee: Vec::new(), why, next: Vec::new() }, None);
        assert!(
            html.split(super::super::BREAK).next().is_some_and(|line| line.contains("But 83 operations")),
            "{html}"
        );
    }

    #[test]
    fn headline_names_what_held_by_chance() {
        let text = "It held.".to_owned();
        let (entries, about, counts) = Default::default();
        let why =
            vec![Sentence { saved: None, kind: SentenceKind::Protection, text, entries, about, counts }];
        let (invariant, title) = ("no-phantom".to_owned(), "No phantom event".to_owned());
        let lucky = GuaranteeCheck {
            invariant,
            title,
            outcome: GuaranteeOutcome::HeldThisTime,
            text: "Known to break.".into(),
        };
        let html = html(&Explanation { guarantee: vec![lucky], why, next: Vec::new() }, None);
        let line = html.split(super::super::BREAK).next();
        assert!(line.is_some_and(|line| line.contains("can still break \u{201c}No phantom event")), "{html}");
    }

    #[test]
    fn references_become_buttons_and_text_is_escaped() {
        let text = "<b>buyer-1</b> read 1 [6] before [11].";
        let parts: Vec<_> = pieces(text).collect();
        assert_eq!(parts, [Err("<b>buyer-1</b> read 1 "), Ok(6), Err(" before "), Ok(11), Err(".")]);
        let sentence = Sentence {
            saved: None,
            kind: SentenceKind::Cause,
            text: text.to_owned(),
            entries: vec![6, 11],
            about: Vec::new(),
            counts: Vec::new(),
        };
        let html = html(&Explanation { guarantee: Vec::new(), why: vec![sentence], next: Vec::new() }, None);
        assert!(html.contains(&format!("{SEQ}=\"11\"")) && html.contains("&lt;b&gt;buyer-1"), "{html}");
    }
}
