/// Why variables in a text cannot be substituted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "each variant has its message")]
pub enum EnvsubstError {
    /// `${` does not start a valid substitution. The text is often a shell script.
    #[error(
        "line {line}: invalid substitution `{near}` ({reason}). To keep the text as it is, write \
         `$${{` instead of `${{`, or add the annotation `kustomize.toolkit.fluxcd.io/substitute: \
         disabled` to the object."
    )]
    Syntax {
        line: usize,
        near: String,
        reason: &'static str,
    },
    #[error("variable `{0}` is not set. {advice}", advice = missing_advice(.0))]
    Missing(String),
    /// A substring or trim splits a UTF-8 character.
    #[error("a substring or trim of variable `{0}` splits a multi-byte character")]
    Cut(String),
}

fn missing_advice(name: &str) -> String {
    // No variable can have such a name, so it is a group of a regular expression, or an argument.
    if name.starts_with(|first: char| first.is_ascii_digit()) {
        return format!("To keep the text as it is, write `$${{{name}}}`.");
    }
    format!(
        "Set it in `postBuild.substitute` or in an object of `postBuild.substituteFrom`, or add a \
         default value: `${{{name}:=value}}`."
    )
}
