//! Turns bytes into text.

use std::io::{self, Read};
use std::path::Path;

use zeroize::Zeroizing;

/// Bytes that are neither UTF-8, nor UTF-16 with a byte order mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not valid UTF-8 in line {line}. Save the text as UTF-8")]
pub struct NotText {
    /// The line of the first invalid byte, counted from 1.
    pub line: usize,
}

impl From<NotText> for io::Error {
    fn from(error: NotText) -> Self {
        Self::new(io::ErrorKind::InvalidData, error)
    }
}

/// Decodes UTF-8, or the encoding that a byte order mark names. The mark is not part of the text.
pub fn decode(bytes: &[u8]) -> Result<String, NotText> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    let text = text.into_owned();
    if !is_malformed {
        return Ok(text);
    }
    let text = Zeroizing::new(text);
    let valid = text.split(char::REPLACEMENT_CHARACTER).next();
    Err(NotText {
        line: valid.unwrap_or_default().matches('\n').count() + 1,
    })
}

/// Reads and [decodes](decode) a file.
pub fn read(path: &Path) -> io::Result<String> {
    Ok(decode(&Zeroizing::new(std::fs::read(path)?))?)
}

/// Reads and [decodes](decode) a stream, such as standard input.
pub fn read_from(mut input: impl Read) -> io::Result<String> {
    // A buffer that grows leaves copies of a secret behind.
    let mut bytes = Zeroizing::new(Vec::with_capacity(64 << 10));
    input.read_to_end(&mut bytes)?;
    Ok(decode(&bytes)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn honors_a_byte_order_mark() {
        for bytes in [
            &b"\xc3\xa4\n"[..],
            b"\xef\xbb\xbf\xc3\xa4\n",
            b"\xff\xfe\xe4\0\n\0",
            b"\xfe\xff\0\xe4\0\n",
        ] {
            assert_eq!(decode(bytes).unwrap(), "ä\n");
        }
    }

    #[test]
    fn guesses_no_other_encoding() {
        assert_eq!(decode(b"a\n\xe4\n"), Err(NotText { line: 2 }));
    }
}
