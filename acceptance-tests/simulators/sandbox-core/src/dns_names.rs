//! Wildcards in DNS (RFC 4592).

/// Returns the name whose records answer a query: the name itself if it exists, otherwise the
/// wildcard below its closest existing ancestor. A name also exists if only its descendants have
/// records.
pub fn source(query: &str, names: &[String]) -> String {
    let exists = |name: &str| {
        let suffix = format!(".{name}");
        names.iter().any(|it| it == name || it.ends_with(&suffix))
    };
    let mut ancestors = query.match_indices('.').map(|(dot, _)| &query[dot + 1..]);
    match ancestors.find(|ancestor| exists(ancestor)) {
        Some(ancestor) if !exists(query) => format!("*.{ancestor}"),
        _ => query.to_owned(),
    }
}
