//! Reads the `Expires` date of a cookie as a browser does (RFC 6265, section 5.1.1).
//!
//! The parts may come in any order, and the zone is ignored. The crate `cookie` reads only dates that end in `GMT`.

use std::ops::RangeInclusive;

use time::{Date, Month, OffsetDateTime, Time};

const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const FIRST_YEAR: u16 = 1601;

/// The last valid `Expires` attribute of a `Set-Cookie` header.
pub(super) fn expiry_of(header: &str) -> Option<OffsetDateTime> {
    let attributes = header.split(';').skip(1).filter_map(|attribute| attribute.split_once('='));
    let dates = attributes.filter(|(name, _)| name.trim().eq_ignore_ascii_case("expires"));
    dates.filter_map(|(_, date)| parse(date)).last()
}

fn parse(text: &str) -> Option<OffsetDateTime> {
    let is_delimiter =
        |letter: char| matches!(letter, '\t' | ' ') || letter.is_ascii_punctuation() && letter != ':';
    let mut time = None;
    let mut day = None;
    let mut month = None;
    let mut year = None;
    for token in text.split(is_delimiter) {
        if time.is_none() && time_in(token).is_some() {
            time = time_in(token);
        } else if day.is_none() && leading_number(token, 1..=2).is_some() {
            day = leading_number(token, 1..=2);
        } else if month.is_none() && month_in(token).is_some() {
            month = month_in(token);
        } else if year.is_none() {
            year = leading_number(token, 2..=4);
        }
    }
    let year = match year? {
        short @ 0..70 => short + 2000,
        short @ 70..100 => short + 1900,
        full @ FIRST_YEAR.. => full,
        _ => return None,
    };
    let date = Date::from_calendar_date(year.into(), month?, day?.try_into().ok()?).ok()?;
    let [hour, minute, second] = time?;
    Some(date.with_time(Time::from_hms(hour, minute, second).ok()?).assume_utc())
}

/// The number with which `token` begins, if it has an allowed count of digits.
fn leading_number(token: &str, allowed_digits: RangeInclusive<usize>) -> Option<u16> {
    let digits = token.bytes().take_while(u8::is_ascii_digit).count();
    if allowed_digits.contains(&digits) { token[..digits].parse().ok() } else { None }
}

fn time_in(token: &str) -> Option<[u8; 3]> {
    let mut fields = token.split(':').map(|field| leading_number(field, 1..=2)?.try_into().ok());
    Some([fields.next()??, fields.next()??, fields.next()??])
}

fn month_in(token: &str) -> Option<Month> {
    let start = token.get(..3)?;
    let (number, _) = (1_u8..).zip(MONTHS).find(|(_, name)| name.eq_ignore_ascii_case(start))?;
    number.try_into().ok()
}
