//! A location in a source file.

/// A file and a line in it, counted from 1.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Location {
    /// The path in the repository.
    pub file: String,
    /// The line.
    pub line: usize,
}
