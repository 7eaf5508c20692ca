//! The result of a check of the file.

/// What is wrong with a key, and the next step.
pub(crate) struct Problem {
    pub(crate) path: Vec<String>,
    pub(crate) message: String,
}

impl Problem {
    pub(crate) fn new(path: &[&str], message: impl Into<String>) -> Self {
        Self {
            path: path.iter().map(|key| (*key).to_owned()).collect(),
            message: message.into(),
        }
    }
}

pub(crate) type Checked = Result<(), Problem>;

pub(crate) fn require(condition: bool, path: &[&str], message: impl Into<String>) -> Checked {
    if condition {
        Ok(())
    } else {
        Err(Problem::new(path, message))
    }
}
