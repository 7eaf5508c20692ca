//! Parses CEL expressions without evaluating them.

use cel::Env;

use super::engine::{STACK_SIZE, is_within_limits};

/// Returns for each expression whether it has a syntax error, or nothing if it is too large to
/// parse.
pub fn find_syntax_errors(expressions: &[&str]) -> Vec<Option<bool>> {
    let parse_all = || {
        let env = Env::stdlib();
        let has_error = |text: &&str| is_within_limits(text).then(|| env.compile(text).is_err());
        expressions.iter().map(has_error).collect()
    };
    let parsed = std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK_SIZE);
        thread.spawn_scoped(scope, parse_all).ok()?.join().ok()
    });
    parsed.unwrap_or_else(|| vec![None; expressions.len()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_what_flux_parses() {
        let valid = [
            "status.conditions.filter(e, e.type == 'Ready').all(e, e.status == 'True')",
            "status.?phase.orValue('') in ['Bound', \"Ready\"]",
            "has(status.ready) &&\n  status.ready // a comment\n",
            "metadata.labels.all(key, value, value != '')",
            "dep.metadata.labels[?'app/version'] == self.metadata.labels[?'app/version']",
            "has(status.?a.b) ? unknownFunction(1u) : -1.5e3 > 0",
        ];
        assert_eq!(find_syntax_errors(&valid), [Some(false); 6]);
        let invalid = [
            "status.ready ==",
            "a = 'b'",
            "a and b",
            "(a",
            "'a",
            "has(a)",
        ];
        assert_eq!(find_syntax_errors(&invalid), [Some(true); 6]);
        assert_eq!(find_syntax_errors(&[&"(".repeat(5000)]), [None]);
    }
}
