//! Shows parameters and cells as PostgreSQL would print them, also those in binary format.

use std::fmt::Write;

use fallible_iterator::FallibleIterator;
use postgres_protocol::types::{self, Range, RangeBound};
use text::clip_to;
use time::{Duration, OffsetDateTime};

use super::Fields;
use crate::limits::TEXT_CHARACTERS_MAX;

const BOOL: u32 = 16;
const BYTEA: u32 = 17;
/// The type OIDs of `int8`, `int2`, `int4`, `oid`, `float4`, `float8` and `numeric`.
const NUMBERS: [u32; 7] = [20, 21, 23, 26, 700, 701, 1700];
/// The OIDs of the array types that can be decoded: arrays of text, and of the types that [`scalar`] knows.
const ARRAYS: [u32; 21] = [
    199, 1000, 1001, 1003, 1005, 1007, 1009, 1014, 1015, 1016, 1021, 1022, 1028, 1041, 1115, 1182, 1185,
    1187, 1231, 2951, 3807,
];
/// The OID of each built-in range type, with the OID of its element type.
const RANGES: [(u32, u32); 6] =
    [(3904, 23), (3906, 1700), (3908, 1114), (3910, 1184), (3912, 1082), (3926, 20)];
/// PostgreSQL's epoch, 2000-01-01, in Unix seconds.
const EPOCH: i64 = 946_684_800;

/// Formats a parameter or column value for display. `type_oid` is 0 if the type is unknown.
pub(crate) fn text(bytes: &[u8], type_oid: u32, is_binary: bool) -> String {
    let decoded = match type_oid {
        BOOL if !is_binary => Some(matches!(bytes.first(), Some(b't' | b'T' | b'1')).to_string()),
        _ if !is_binary => None,
        _ if ARRAYS.contains(&type_oid) => array(bytes),
        _ => scalar(bytes, type_oid),
    };
    let bytes = &bytes[..bytes.len().min(4 * TEXT_CHARACTERS_MAX)];
    clip_to(
        &decoded.unwrap_or_else(|| {
            if is_binary { unknown(bytes) } else { String::from_utf8_lossy(bytes).into() }
        }),
        TEXT_CHARACTERS_MAX,
    )
}

/// Formats a parameter as a SQL literal, quoted unless it is a number, a boolean or NULL.
pub(crate) fn literal(bytes: Option<&[u8]>, type_oid: u32, is_binary: bool) -> String {
    let Some(text) = bytes.map(|bytes| text(bytes, type_oid, is_binary)) else { return "NULL".into() };
    let is_number = (type_oid == 0 || NUMBERS.contains(&type_oid))
        && text.parse::<f64>().is_ok()
        && text.bytes().all(|byte| byte.is_ascii_digit() || b"-.".contains(&byte))
        && (type_oid != 0 || text == "0" || !text.starts_with('0'));
    if is_number || type_oid == BOOL { text } else { format!("'{}'", text.replace('\'', "''")) }
}

/// Formats a binary value of unknown type: as text if printable, which covers enums, and otherwise as hex.
fn unknown(bytes: &[u8]) -> String {
    let text = str::from_utf8(bytes)
        .ok()
        .filter(|text| !text.contains(|letter: char| letter.is_control() && !letter.is_whitespace()));
    text.map_or_else(|| format!("\\x{}", hex(bytes)), str::to_owned)
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}

fn scalar(bytes: &[u8], type_oid: u32) -> Option<String> {
    Some(match type_oid {
        BOOL => types::bool_from_sql(bytes).ok()?.to_string(),
        BYTEA => format!("\\x{}", hex(&bytes[..bytes.len().min(TEXT_CHARACTERS_MAX)])),
        20 => types::int8_from_sql(bytes).ok()?.to_string(),
        21 => types::int2_from_sql(bytes).ok()?.to_string(),
        23 => types::int4_from_sql(bytes).ok()?.to_string(),
        26 => types::oid_from_sql(bytes).ok()?.to_string(),
        700 => types::float4_from_sql(bytes).ok()?.to_string(),
        701 => types::float8_from_sql(bytes).ok()?.to_string(),
        650 | 869 => address(bytes)?,
        1082 => timestamp(i64::from(types::date_from_sql(bytes).ok()?).saturating_mul(86_400_000_000))
            .split(' ')
            .next()?
            .to_owned(),
        1083 => clock(types::time_from_sql(bytes).ok()?),
        1114 => timestamp(types::timestamp_from_sql(bytes).ok()?),
        1184 => timestamp(types::timestamp_from_sql(bytes).ok()?) + "+00",
        1186 => interval(bytes)?,
        1700 => numeric(bytes)?,
        2950 => uuid::Uuid::from_bytes(types::uuid_from_sql(bytes).ok()?).to_string(),
        // Binary `jsonb` is a version byte followed by the JSON text.
        3802 => String::from_utf8_lossy(bytes.get(1..)?).into_owned(),
        _ => range(bytes, RANGES.iter().find(|(range, _)| *range == type_oid)?.1)?,
    })
}

fn address(bytes: &[u8]) -> Option<String> {
    let inet = types::inet_from_sql(bytes).ok()?;
    let is_host = inet.netmask() == if inet.addr().is_ipv4() { 32 } else { 128 };
    Some(if is_host { inet.addr().to_string() } else { format!("{}/{}", inet.addr(), inet.netmask()) })
}

fn range(bytes: &[u8], bound_type: u32) -> Option<String> {
    let Range::Nonempty(lower, upper) = types::range_from_sql(bytes).ok()? else {
        return Some("empty".into());
    };
    let show = |bound: RangeBound<Option<&[u8]>>, [inclusive, exclusive]: [char; 2]| {
        let (text, bracket) = match bound {
            RangeBound::Inclusive(value) => (scalar(value?, bound_type)?, inclusive),
            RangeBound::Exclusive(value) => (scalar(value?, bound_type)?, exclusive),
            RangeBound::Unbounded => (String::new(), exclusive),
        };
        Some((if text.contains(' ') { format!("\"{text}\"") } else { text }, bracket))
    };
    let ((lower, opening), (upper, closing)) = (show(lower, ['[', '('])?, show(upper, [']', ')'])?);
    Some(format!("{opening}{lower},{upper}{closing}"))
}

fn array(bytes: &[u8]) -> Option<String> {
    let array = types::array_from_sql(bytes).ok()?;
    let show = |item: &[u8]| scalar(item, array.element_type()).unwrap_or_else(|| unknown(item));
    let items = array.values().take(TEXT_CHARACTERS_MAX).map(|item| Ok(item.map_or("NULL".into(), show)));
    Some(format!("{{{}}}", items.collect::<Vec<_>>().ok()?.join(",")))
}

fn timestamp(microseconds: i64) -> String {
    let epoch = OffsetDateTime::UNIX_EPOCH + Duration::seconds(EPOCH);
    match epoch.checked_add(Duration::microseconds(microseconds)) {
        Some(time) => format!("{} {}", time.date(), clock(microseconds.rem_euclid(86_400_000_000))),
        None => if microseconds < 0 { "-infinity" } else { "infinity" }.into(),
    }
}

fn clock(microseconds: i64) -> String {
    let (sign, length) = (if microseconds < 0 { "-" } else { "" }, microseconds.unsigned_abs());
    let (seconds, fraction) = (length / 1_000_000, format!(".{:06}", length % 1_000_000));
    let fraction = fraction.trim_end_matches('0').trim_end_matches('.');
    format!("{sign}{:02}:{:02}:{:02}{fraction}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

fn interval(bytes: &[u8]) -> Option<String> {
    let mut fields = Fields(bytes);
    let time = clock(types::int8_from_sql(fields.bytes(8)?).ok()?);
    let (days, months) = (fields.u32()?.cast_signed(), fields.u32()?.cast_signed());
    let part = |count: i32, unit: &str| if count == 0 { String::new() } else { format!("{count} {unit} ") };
    Some(format!("{}{}{time}", part(months, "mons"), part(days, "days")))
}

/// Decodes a binary `numeric`. The digits are in base 10,000, and the weight is the first digit's exponent.
fn numeric(bytes: &[u8]) -> Option<String> {
    let mut fields = Fields(bytes);
    let (count, weight, sign, scale) =
        (fields.u16()?, i32::from(fields.u16()?.cast_signed()), fields.u16()?, fields.u16()?);
    let digits: Vec<u16> = (0..count).map(|_| fields.u16()).collect::<Option<_>>()?;
    let digit =
        |power: i32| usize::try_from(weight - power).ok().and_then(|index| digits.get(index)).unwrap_or(&0);
    let mut text = match sign {
        0 => String::new(),
        0x4000 => "-".into(),
        0xc000 => return Some("NaN".into()),
        0xd000 => return Some("Infinity".into()),
        _ => return Some("-Infinity".into()),
    };
    write!(text, "{}", digit(weight.max(0))).ok()?;
    for power in (0..weight).rev() {
        write!(text, "{:04}", digit(power)).ok()?;
    }
    let fraction =
        (1..=i32::from(scale.div_ceil(4))).flat_map(|place| format!("{:04}", digit(-place)).into_bytes());
    if scale > 0 {
        text.push('.');
        text.extend(fraction.take(scale.into()).map(char::from));
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn binary_values_read_as_in_psql() {
        for (type_oid, bytes, shown) in [
            (23, &b"\xff\xff\xff\xfe"[..], "-2"),
            (1700, b"\0\x03\0\x01\x40\0\0\x02\0\x01\x09\x29\x13\x88", "-12345.50"),
            (1700, b"\0\x01\xff\xfe\0\0\0\x05\x03\xe8", "0.00001"),
            (1700, b"\0\0\0\0\0\0\0\0", "0"),
            (1184, b"\0\0\0\0\0\x16\xe3\x60", "2000-01-01 00:00:01.5+00"),
            (1082, b"\xff\xff\xff\xff", "1999-12-31"),
            (3802, b"\x01{\"a\": 1}", "{\"a\": 1}"),
            (
                1007,
                b"\0\0\0\x01\0\0\0\x01\0\0\0\x17\0\0\0\x02\0\0\0\x01\0\0\0\x04\0\0\0\x07\xff\xff\xff\xff",
                "{7,NULL}",
            ),
            (869, b"\x02\x20\0\x04\x0a\0\0\x01", "10.0.0.1"),
            (3904, b"\x12\0\0\0\x04\xff\xff\xff\xf6", "[-10,)"),
            (90_000, b"paid", "paid"),
            (90_000, b"\0\x01", "\\x0001"),
        ] {
            assert_eq!(text(bytes, type_oid, true), shown);
        }
    }

    #[test]
    fn only_numbers_go_without_quotes() {
        let shown = [("12", 0), ("12", 25), ("007", 0), ("it's", 0)]
            .map(|(text, oid)| literal(Some(text.as_bytes()), oid, false));
        assert_eq!(shown, ["12", "'12'", "'007'", "'it''s'"]);
    }

    proptest! {
        #[test]
        fn any_bytes_are_shown_within_the_limit(
            bytes in proptest::collection::vec(prop_oneof![Just(0_u8), Just(1), any::<u8>()], 0..40),
            type_oid in proptest::sample::select([&NUMBERS[..], &ARRAYS, &[16, 17, 869, 3904, 3910, 1082, 1083, 1114, 1184, 1186, 2950, 3802]].concat()),
        ) {
            prop_assert!(text(&bytes, type_oid, true).chars().count() <= TEXT_CHARACTERS_MAX + 1);
        }
    }
}
