//! Rule `included`.

use super::{Checker, Violation};
use crate::analysis::unreached::{ADVICE, Unreached};

pub(super) fn find_unreached<'c>(checker: &Checker<'c>) -> Vec<Violation<'c>> {
    let violation = |one: &'c Unreached| Violation {
        cluster: None,
        object: &one.object,
        release: None,
        location: one.location.clone(),
        message: format!("no cluster includes it, so it and its objects are not checked. {ADVICE}"),
        is_strict: false,
        // Some teams apply such files by hand.
        is_warning: !checker.context.rules.is_strict,
        answer: None,
    };
    checker.context.unreached.iter().map(violation).collect()
}
