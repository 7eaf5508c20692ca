//! The result of a check of the file.

/// What is wrong with a key, and the next step.
pub(super) struct Problem {
    pub(super) path: Vec<String>,
    pub(super) message: String,
}

impl Problem {
    pub(super) fn new(path: &[&str], message: impl Into<String>) -> Self {
        Self {
            path: path.iter().map(|key| (*key).to_owned()).collect(),
            message: message.into(),
        }
    }
}

pub(super) type Checked = Result<(), Problem>;

pub(super) fn require(condition: bool, path: &[&str], message: impl Into<String>) -> Checked {
    if condition {
        Ok(())
    } else {
        Err(Problem::new(path, message))
    }
}
