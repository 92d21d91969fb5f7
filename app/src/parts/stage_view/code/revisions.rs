//! Maps the line numbers of a journal to today's revision of its strategy's file.

use std::collections::BTreeMap;

use lab::event::SOURCE_BYTES;
use lab::journal::source::SourceId;

/// The strategies of the releases whose journals have only the file's size: the hash of the functions, and each size with
/// its first line. Never edit this table. A row stops matching by itself when its functions change.
#[rustfmt::skip]
const RELEASED: &[(u32, [(u16, u16); 2])] = &[
    (0xab0de90d, [(2598, 54), (2600, 54)]), (0xa8ff42e8, [(2970, 54), (2972, 54)]), (0x5f9451b3, [(2837, 56), (2839, 56)]),
    (0x66877e88, [(2707, 51), (2709, 51)]), (0x44683e85, [(3867, 74), (3939, 74)]), (0x57f13037, [(2067, 47), (2162, 52)]),
    (0xd5a01cca, [(5430, 63), (5558, 68)]), (0xe4079b0b, [(8053, 117), (8215, 117)]), (0x80efb15d, [(5007, 89), (5214, 95)]),
    (0x8c02da94, [(5279, 94), (5378, 94)]), (0x0c42bbb7, [(4827, 102), (4989, 108)]), (0xcdccee55, [(5534, 109), (5651, 109)]),
    (0xf22dcb8b, [(5767, 89), (5941, 89)]), (0x7b80944c, [(5032, 89), (5140, 89)]), (0x23dab880, [(5805, 102), (5953, 103)]),
    (0x795f9b75, [(4010, 90), (4181, 96)]), (0xa8b6814c, [(4886, 119), (5044, 124)]), (0x62df943c, [(2354, 66), (2399, 66)]),
    (0x62df943c, [(3223, 67), (3354, 72)]), (0x15504389, [(3032, 73), (3154, 78)]), (0x7d202292, [(2107, 37), (2152, 37)]),
    (0xfd5b40ad, [(2859, 57), (2922, 57)]), (0x62df943c, [(8753, 245), (8933, 245)]), (0xaf8cf2dd, [(5184, 142), (5301, 142)]),
    (0x5b03f419, [(2116, 40), (2161, 40)]), (0x28d7e997, [(2710, 42), (2755, 42)]), (0xe3c9d120, [(5912, 129), (6033, 130)]),
    (0xaf8cf2dd, [(3189, 75), (3279, 75)]), (0xb67a3342, [(3408, 90), (3462, 90)]), (0x99e89629, [(3941, 95), (4044, 96)]),
    (0xc5e7ad86, [(2976, 68), (3175, 78)]), (0xcb29074a, [(2491, 62), (2536, 62)]), (0x55ab8b7c, [(3299, 80), (3369, 82)]),
    (0x4b078c95, [(2752, 61), (2797, 61)]), (0x5bdac5b2, [(2629, 53), (2665, 53)]), (0xbc4252a9, [(1975, 46), (2009, 48)]),
    (0x07c611d3, [(2391, 50), (2418, 50)]), (0x49138e61, [(2864, 59), (2986, 64)]), (0xbb166fc0, [(3181, 77), (3235, 77)]),
    (0x08361464, [(3435, 85), (3523, 87)]), (0x4b7b1a34, [(3035, 81), (3098, 81)]), (0xc5e7ad86, [(2422, 60), (2494, 60)]),
    (0x8fa260cc, [(2767, 54), (2803, 54)]), (0x889d7129, [(2456, 51), (2483, 51)]), (0xefc3ecbb, [(4680, 81), (4770, 81)]),
    (0x076f8eab, [(3830, 85), (4038, 95)]), (0xa4c9db92, [(4135, 96), (4293, 101)]), (0x64163f00, [(11837, 269), (11937, 274)]),
    (0xa2ffe5ad, [(2644, 44), (2725, 44)]), (0x3408f655, [(2686, 51), (2932, 65)]), (0x5a9870c2, [(1930, 34), (1975, 34)]),
    (0x6fa097ef, [(1956, 39), (2001, 39)]), (0x84b483d9, [(2596, 43), (2736, 48)]), (0x549fa073, [(2786, 47), (2849, 47)]),
    (0xaaf9e277, [(2860, 44), (2905, 44)]), (0x330fa393, [(3121, 50), (3184, 50)]), (0xaff229e1, [(3291, 53), (3372, 53)]),
    (0x2b0ff8b0, [(2213, 39), (2258, 39)]), (0xe3c2300e, [(1647, 36), (1692, 36)]), (0x3c954c52, [(3155, 49), (3236, 49)]),
    (0xeb78fd7c, [(2271, 39), (2316, 39)]), (0xc515da1a, [(2810, 44), (2891, 44)]), (0x36ccbccb, [(3165, 49), (3246, 49)]),
    (0xa8dbe2ab, [(3143, 47), (3206, 47)]), (0x3dd2ab8b, [(3540, 79), (3612, 79)]), (0x90ee0d57, [(3075, 43), (3120, 43)]),
    (0x63313602, [(3239, 58), (3361, 63)]), (0x6eb15f6f, [(2781, 44), (2862, 44)]), (0xbf864fba, [(2600, 48), (2681, 48)]),
    (0xb4e47fbf, [(2016, 41), (2120, 46)]), (0x2f96f866, [(1875, 37), (2038, 47)]), (0x5a8de479, [(8006, 132), (8165, 136)]),
    (0xd66f89ba, [(2636, 39), (2681, 39)]), (0x0f737c98, [(3577, 63), (3631, 63)]), (0xff8574f7, [(3718, 64), (3772, 64)]),
    (0xdb511685, [(3766, 66), (3847, 66)]), (0x211be6b8, [(3288, 49), (3360, 49)]), (0x85e9eb25, [(3875, 80), (3947, 80)]),
    (0xbe6bbcb5, [(2952, 66), (3065, 71)]), (0xc6153f38, [(2972, 41), (3017, 41)]), (0xe45e7fba, [(3214, 57), (3259, 57)]),
];

/// The number of lines by which the functions have moved down since a run; none if they have changed. `header` has the
/// `raw` fields of the run's first entry.
pub fn line_shift(header: &BTreeMap<String, String>, today: SourceId) -> Option<i64> {
    let first_line = match header.get(SourceId::KEY) {
        Some(id) => SourceId::parse(id).filter(|then| then.hash == today.hash)?.first_line,
        None => released_first_line(today.hash, header.get(SOURCE_BYTES)?.parse().ok()?)?,
    };
    Some(i64::from(today.first_line) - i64::from(first_line))
}

fn released_first_line(hash: u32, size: u16) -> Option<u32> {
    let mut files = RELEASED.iter().filter(|(known, _)| *known == hash).flat_map(|(_, files)| files);
    files.find(|(known, _)| *known == size).map(|(_, line)| u32::from(*line))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = "//! Buys.\n\npub async fn buy() {\n    // Reads.\n    read();\n}\n";

    fn shift(key: &str, value: &str, today: SourceId) -> Option<i64> {
        line_shift(&BTreeMap::from([(key.to_owned(), value.to_owned())]), today)
    }

    #[test]
    fn lines_follow_their_functions_until_those_change() {
        let after_edit =
            |old, new| shift(SourceId::KEY, "b51b0b60:3", SourceId::of(&SOURCE.replace(old, new)));
        assert_eq!(SourceId::of(SOURCE).to_string(), "b51b0b60:3");
        assert_eq!(after_edit("Reads.", "Reads the stock."), Some(0));
        assert_eq!(after_edit("Buys.", "Buys\n//! a unit."), Some(1));
        assert_eq!(after_edit("//! Buys.\n\n", ""), Some(-2));
        assert_eq!(after_edit("Reads.", "Reads\n    // the stock."), None);
        assert_eq!(after_edit("read()", "lock()"), None);
        assert_eq!(shift(SourceId::KEY, "damaged", SourceId::of(SOURCE)), None);
    }

    #[test]
    fn a_size_counts_only_with_the_functions_that_were_released() {
        for (hash, files) in RELEASED {
            for (size, line) in files {
                let moved = SourceId::parse(&format!("{hash:x}:{}", line + 2)).unwrap();
                assert_eq!(shift(SOURCE_BYTES, &size.to_string(), moved), Some(2));
                assert_eq!(shift(SOURCE_BYTES, &size.to_string(), SourceId::of(SOURCE)), None);
                assert_eq!(shift(SOURCE_BYTES, "1", moved), None);
            }
        }
    }
}
