//! The causes of an error. HTTP clients say `client error`, and only a cause says `connection
//! refused`.

use std::error::Error;

/// Returns an error and its causes, from the outermost to the innermost.
pub fn chain<'a>(
    error: &'a (dyn Error + 'static),
) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error| {
        match error.downcast_ref::<std::io::Error>() {
            // Its `source` skips the error that it wraps.
            Some(error) => error.get_ref().map(|inner| inner as _),
            None => error.source(),
        }
    })
}

/// Returns the message of the innermost cause, or of the error itself if it has none.
pub fn root_cause(error: &(dyn Error + 'static)) -> String {
    chain(error).last().unwrap_or(error).to_string()
}

/// Joins the messages of an error and its causes, without repetitions.
pub fn with_causes(error: &(dyn Error + 'static)) -> String {
    let mut messages: Vec<String> = Vec::new();
    for message in chain(error).map(ToString::to_string) {
        if !message.is_empty() && !messages.iter().any(|earlier| earlier.contains(&message)) {
            messages.push(message);
        }
    }
    messages.join(": ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("{0}")]
    struct Layer(&'static str, #[source] Box<dyn Error>);

    #[test]
    fn says_each_cause_once() {
        let error = Layer(
            "request",
            Layer("connect: refused", "refused".into()).into(),
        );
        assert_eq!(with_causes(&error), "request: connect: refused");
        assert_eq!(root_cause(&error), "refused");
    }
}
