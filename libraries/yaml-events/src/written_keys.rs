//! Writes the keys of mappings as `go-yaml` does, which both Talos and Kubernetes use.

/// `go-yaml` marks longer keys with `?`. Without that, no reader accepts more than 1024 characters.
const MAX_SIMPLE_KEY: usize = 128;

/// Returns whether [`write_key`] puts a key on a line of its own.
pub fn is_explicit_key(key: &str) -> bool {
    key.len() > MAX_SIMPLE_KEY
}

/// Writes a key and its colon. `indent` is the key's column, and `write_text` quotes it if needed.
pub fn write_key(
    out: &mut String,
    key: &str,
    indent: usize,
    write_text: impl FnOnce(&mut String, &str),
) {
    if is_explicit_key(key) {
        out.push_str("? ");
        write_text(out, key);
        out.push('\n');
        out.extend(std::iter::repeat_n(' ', indent));
    } else {
        write_text(out, key);
    }
    out.push(':');
}
