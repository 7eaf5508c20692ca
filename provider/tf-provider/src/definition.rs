//! Checks the schemas of a provider for what Terraform rejects, or silently ignores.

use crate::cty::Type;
use crate::schema::{Block, Nesting, Signature};

/// A name that Terraform interprets itself, with the error for a field of this name.
type MetaArgument = (&'static str, &'static str);

macro_rules! meta_arguments {
    ($($name:literal),*) => {
        &[$(($name, concat!("`", $name, "` is a meta-argument of Terraform: rename the field"))),*]
    };
}

const OF_ALL: &[MetaArgument] =
    meta_arguments!("count", "depends_on", "for_each", "lifecycle", "locals");
pub(crate) const OF_RESOURCES: &[MetaArgument] =
    meta_arguments!("connection", "provider", "provisioner");
pub(crate) const OF_DATA_SOURCES: &[MetaArgument] = meta_arguments!("provider");
pub(crate) const OF_PROVIDERS: &[MetaArgument] = meta_arguments!("alias", "source", "version");

/// Fails the compilation if a top-level block has a field that its users could not set. Call it in
/// a `const` block.
pub(crate) const fn forbid_meta_arguments(fields: &[&str], of_block: &[MetaArgument]) {
    const fn forbid(fields: &[&str], mut arguments: &[MetaArgument]) {
        while let [(name, error), rest @ ..] = arguments {
            assert!(!has_field(fields, name), "{}", *error);
            arguments = rest;
        }
    }
    forbid(fields, OF_ALL);
    forbid(fields, of_block);
}

const fn has_field(fields: &[&str], name: &str) -> bool {
    let mut index = 0;
    while index < fields.len() && !fields[index].eq_ignore_ascii_case(name) {
        index += 1;
    }
    index < fields.len()
}

/// Where a block is.
#[derive(Clone, Copy, Default)]
pub(crate) struct Place {
    is_in_resource: bool,
    is_nested: bool,
    is_in_collection: bool,
    is_in_set: bool,
}

impl Place {
    /// The top-level block of a managed resource. The default is that of any other type.
    pub(crate) fn resource() -> Self {
        Self {
            is_in_resource: true,
            ..Self::default()
        }
    }
}

/// Returns a sentence for each problem of a block, whose path is `name`.
pub(crate) fn check_block(name: &str, block: &Block, place: Place) -> Vec<String> {
    let mut problems = Vec::new();
    for field in block.attributes.keys().chain(block.blocks.keys()) {
        problems.extend(check_name(field));
    }
    for (field, attribute) in &block.attributes {
        let ty = &attribute.ty;
        let rules = [
            (
                attribute.write_only && (!place.is_in_resource || place.is_in_set),
                "is write-only, which needs a managed resource, and a block outside of sets",
            ),
            (
                attribute.identity && (!place.is_in_resource || place.is_nested || !is_flat(ty)),
                "is part of the identity, which needs a top-level attribute of a managed resource \
                 with a string, number, boolean or a list of them",
            ),
            (
                (place.is_in_collection && ty.has_dynamic()) || has_dynamic_elements(ty),
                "has a dynamic value in a collection. Make the whole collection `Dynamic`",
            ),
        ];
        let broken = rules.into_iter().filter(|(is_broken, _)| *is_broken);
        problems.extend(broken.map(|(_, problem)| format!("`{name}.{field}` {problem}.")));
    }
    for (field, nested) in &block.blocks {
        let name = format!("{name}.{field}");
        if let Some(key) = nested.key
            && !nested
                .block
                .attributes
                .get(key)
                .is_some_and(|it| it.required && !it.write_only)
        {
            problems.push(format!(
                "The key of `{name}` must be a required attribute that is not write-only, but \
                 `{key}` is not."
            ));
        }
        let is_single = matches!(nested.nesting, Nesting::Single | Nesting::Group);
        let place = Place {
            is_nested: true,
            is_in_collection: place.is_in_collection || !is_single,
            is_in_set: place.is_in_set || nested.nesting == Nesting::Set,
            ..place
        };
        problems.extend(check_block(&name, &nested.block, place));
    }
    problems
}

/// Returns the problem of a function's signature, if it has one.
pub(crate) fn check_signature(name: &str, signature: &Signature) -> Option<String> {
    let mut before_last = signature.parameters.iter().rev().skip(1);
    before_last
        .any(|parameter| parameter.is_variadic)
        .then(|| format!("Only the last parameter of `{name}` can be variadic."))
}

/// Returns the problem of the name of a type, function, attribute or block, if it has one.
pub(crate) fn check_name(name: &str) -> Option<String> {
    let is_valid = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
    (name.is_empty() || !name.chars().all(is_valid))
        .then(|| format!("The name `{name}` must consist of lower-case letters, digits and `_`."))
}

fn is_flat(ty: &Type) -> bool {
    let element = match ty {
        Type::List(element) => element,
        ty => ty,
    };
    matches!(element, Type::Bool | Type::Number | Type::String)
}

fn has_dynamic_elements(ty: &Type) -> bool {
    match ty {
        Type::Dynamic => false,
        Type::Object(attributes) => attributes.values().any(has_dynamic_elements),
        ty => ty.has_dynamic(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::BlockValue;
    use crate::{Dynamic, Model, Set, Value};

    /// Breaks every rule.
    #[derive(Model, Clone, PartialEq)]
    struct Outer {
        /// Documents.
        #[attr(optional)]
        documents: Value<Vec<Value<Dynamic>>>,
        #[block(key = "password")]
        user: Value<Set<User>>,
    }

    /// A user.
    #[derive(Model, Clone, PartialEq)]
    struct User {
        /// Password.
        #[attr(required, write_only)]
        password: Value<String>,
        /// ID.
        #[attr(computed, identity)]
        id: Value<String>,
        /// Settings.
        #[attr(optional)]
        settings: Value<Dynamic>,
    }

    #[test]
    fn reports_what_terraform_cannot_represent() {
        assert_eq!(
            check_block("user", &User::schema(), Place::resource()),
            [""; 0]
        );
        assert_eq!(
            check_block("user", &User::schema(), Place::default()).len(),
            2
        );
        let problems = check_block("outer", &Outer::schema(), Place::resource());
        let starts = [
            "`outer.documents` has a dynamic value",
            "The key of `outer.user`",
            "`outer.user.id` is part of the identity",
            "`outer.user.password` is write-only",
            "`outer.user.settings` has a dynamic value",
        ];
        assert_eq!(problems.len(), starts.len(), "{problems:?}");
        for (problem, start) in problems.iter().zip(starts) {
            assert!(problem.starts_with(start), "{problem}");
        }
    }
}
