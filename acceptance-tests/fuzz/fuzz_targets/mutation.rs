//! Mutations that know the input's schema. Random bytes alone rarely get past its checks.

use libfuzzer_sys::fuzzer_mutate;
use test_support::random::Random;

/// Replaces the input in `buffer[..size]`, and returns its new size. Half of the calls use
/// `by_schema`. The others change bytes, as do those for which it has no result that fits.
pub(crate) fn mutate(
    buffer: &mut [u8],
    size: usize,
    max_size: usize,
    seed: u32,
    by_schema: fn(&[u8], &mut Random) -> Option<Vec<u8>>,
) -> usize {
    let mut random = Random::new(seed.into());
    let input = match random.below(100) {
        0..50 => by_schema(&buffer[..size], &mut random),
        50..52 => Some(repeat_part(&buffer[..size], &mut random)),
        _ => None,
    };
    if let Some(input) = input.filter(|input| input.len() <= max_size) {
        buffer[..input.len()].copy_from_slice(&input);
        return input.len();
    }
    fuzzer_mutate(buffer, size, max_size)
}

/// Repeats a line or a few bytes. Limits of length and depth are too far away for small steps.
fn repeat_part(input: &[u8], random: &mut Random) -> Vec<u8> {
    let mut parts: Vec<&[u8]> = if random.chance(50) {
        input.split_inclusive(|byte| *byte == b'\n').collect()
    } else {
        input.chunks(1 + random.below(3)).collect()
    };
    let index = random.below(parts.len().max(1));
    let count = random.choose(&[40, 300, 1100]);
    let repeated = parts
        .get(index)
        .map_or(Vec::new(), |part| part.repeat(count));
    parts.insert(index, &repeated);
    parts.concat()
}

/// Returns the text, which is sometimes changed by one of libFuzzer's own mutations.
pub(crate) fn vary(text: &str, random: &mut Random) -> String {
    let mut bytes = text.as_bytes().to_vec();
    if random.chance(40) {
        let max_size = text.len() + 64;
        bytes.resize(max_size, 0);
        let size = fuzzer_mutate(&mut bytes, text.len(), max_size);
        bytes.truncate(size);
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
