//! The forms that `go-yaml` reads although YAML 1.2 forbids them, such as `[cat, -]`.
//!
//! Kustomize, Helm and Talos accept these forms, and our parser does not. So each is rewritten where
//! the parser stops, to the valid form with the same meaning. No line moves.

use std::ops::Range;

use granit_parser::{ErrorKind, ScanError};
use zeroize::Zeroizing;

use crate::parser_for;

/// Each rewrite parses the text again up to its place. Beyond this sum, the form is an error.
const MAX_PARSED_BYTES: usize = 32 << 20;

/// Returns the text without these forms, or `None` if it has none before its first error.
pub(crate) fn rewrite(text: &str) -> Option<Zeroizing<String>> {
    let mut rewritten: Option<Zeroizing<String>> = None;
    let mut parsed_bytes = 0;
    while parsed_bytes < MAX_PARSED_BYTES {
        let current = rewritten.as_deref().map_or(text, String::as_str);
        let Some((place, valid)) = first_error(current).and_then(|error| edit(current, &error))
        else {
            break;
        };
        parsed_bytes += place.end;
        let parts = [
            current.get(..place.start)?,
            valid,
            current.get(place.end..)?,
        ];
        rewritten = Some(Zeroizing::new(parts.concat()));
    }
    rewritten
}

fn first_error(text: &str) -> Option<ScanError> {
    parser_for(text, false).find_map(Result::err)
}

/// Returns the bytes to replace, and their replacement.
fn edit(text: &str, error: &ScanError) -> Option<(Range<usize>, &'static str)> {
    let at = error.marker().byte_offset()?;
    let (before, rest) = text.split_at_checked(at)?;
    match error.kind() {
        ErrorKind::CommentNotSeparated if rest.starts_with('#') => Some((at..at, " ")),
        ErrorKind::PlainScalarStartsWithDashFlowIndicator if rest.starts_with('-') => {
            Some((at..at + 1, "'-'"))
        }
        ErrorKind::UnknownQuotedScalarEscape => {
            let backslash = at + escaped_apostrophe(rest)?;
            Some((backslash..backslash + 1, ""))
        }
        ErrorKind::TabInBlockIndentation => {
            let line = before.trim_end_matches([' ', '\t']).len();
            (line < at && ends_in_brackets(before.get(..line)?)).then_some((line..at, " "))
        }
        _ => None,
    }
}

/// Returns the position of the first `\'` in the quoted scalar at the start of a text.
fn escaped_apostrophe(text: &str) -> Option<usize> {
    let mut letters = text.char_indices().skip(1);
    loop {
        match letters.next()? {
            (_, '"') => return None,
            (position, '\\') if letters.next()?.1 == '\'' => return Some(position),
            _ => {}
        }
    }
}

fn ends_in_brackets(text: &str) -> bool {
    first_error(text).is_some_and(|error| {
        matches!(
            error.kind(),
            ErrorKind::UnclosedFlowCollection { .. }
                | ErrorKind::UnexpectedEofFlowSequence
                | ErrorKind::UnexpectedEofFlowMapping
                | ErrorKind::UnexpectedEofImplicitFlowMapping
        )
    })
}
