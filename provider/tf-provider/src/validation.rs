//! Validates configurations: required values, then the validators of attributes, then those of the
//! whole block.

use std::collections::BTreeSet;

use crate::cty::{Cty, Type};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::model::{BlockValue, decode};
use crate::path::Path;
use crate::plan::with_defaults;
use crate::schema::{Attribute, Block, NestedBlock, Nesting};
use crate::transform::normalized;

/// Decodes a configuration and runs all validators. `validate` is the one of the resource, data
/// source or provider.
pub(crate) fn validate_config<M: BlockValue>(
    block: &Block,
    config: Cty,
    validate: impl FnOnce(&M, &mut Diagnostics),
) -> Diagnostics {
    let mut diagnostics = Diagnostics::new();
    check_block(block, &config, &Path::root(), &mut diagnostics);
    let model: M = match decode(config) {
        Ok(model) => model,
        Err(errors) => {
            diagnostics.extend(errors);
            return diagnostics;
        }
    };
    model.validate(&Path::root(), &mut diagnostics);
    validate(&model, &mut diagnostics);
    diagnostics
}

/// Checks what Terraform leaves to providers, in a block and all blocks in it.
fn check_block(block: &Block, config: &Cty, path: &Path, diagnostics: &mut Diagnostics) {
    if !matches!(config, Cty::Map(_)) {
        return;
    }
    for (name, attribute) in &block.attributes {
        let path = path.clone().attribute(name);
        check_attribute(name, attribute, config.get(name), &path, diagnostics);
    }
    for (name, nested) in &block.blocks {
        let path = path.clone().attribute(name);
        let blocks = nested.blocks(config.get(name), &path);
        for (path, config) in &blocks {
            check_block(&nested.block, config, path, diagnostics);
        }
        diagnostics.extend(find_duplicate(name, nested, &blocks));
    }
}

/// Terraform accepts null in required attributes and in lists and sets, for example from variables
/// without a value. Null values in maps are not reported.
fn check_attribute(
    name: &str,
    attribute: &Attribute,
    value: &Cty,
    path: &Path,
    diagnostics: &mut Diagnostics,
) {
    if attribute.required && value.is_null() {
        diagnostics.push(
            Diagnostic::error(format!("`{name}` is required"))
                .detail(format!(
                    "`{path}` is null, for example because a variable has no value. Set a value."
                ))
                .at(path.clone()),
        );
    }
    // Terraform refuses this only at the top level, and the plan would ignore the value.
    if !attribute.required && !attribute.optional && !value.is_null() {
        diagnostics.push(
            Diagnostic::error(format!("`{name}` is read-only"))
                .detail(format!("The provider computes `{path}`. Remove it."))
                .at(path.clone()),
        );
    }
    if !attribute.null_elements {
        check_elements(name, &attribute.ty, value, path, diagnostics);
    }
    // An unknown value can turn out to be null.
    if let Some(advice) = &attribute.deprecated
        && !value.is_null()
        && !value.is_unknown()
    {
        let warning = Diagnostic::warning(format!("`{name}` is deprecated"));
        diagnostics.push(warning.detail(advice).at(path.clone()));
    }
}

/// Reports blocks with the same key, and blocks that would become one element of a set.
fn find_duplicate(name: &str, nested: &NestedBlock, blocks: &[(Path, &Cty)]) -> Option<Diagnostic> {
    let problem = match (nested.key, nested.nesting) {
        (Some(key), _) => format!("have the same `{key}`"),
        (None, Nesting::Set) => "are equal once their defaults are applied".to_owned(),
        (None, _) => return None,
    };
    let mut seen = BTreeSet::new();
    let (path, _) = blocks.iter().find(|(_, config)| {
        let block = normalized(&nested.block, &with_defaults(&nested.block, config));
        let identity = nested.key.map_or(&block, |key| block.get(key));
        identity.is_wholly_known() && !seen.insert(identity.clone())
    })?;
    let error = Diagnostic::error(format!("Duplicate `{name}` block")).detail(format!(
        "Two blocks {problem}. Change or remove one of them."
    ));
    Some(error.at(path.clone()))
}

/// Reports null elements of all lists and sets in `value`, which is the attribute `name` or a part
/// of it.
fn check_elements(name: &str, ty: &Type, value: &Cty, path: &Path, diagnostics: &mut Diagnostics) {
    let null_element = |path: Path, problem: &str| {
        Diagnostic::error(format!("`{name}` contains null"))
            .detail(format!(
                "`{path}` {problem}. Remove the element, for example with `compact`."
            ))
            .at(path)
    };
    match (ty, value) {
        (Type::List(element_type), Cty::List(elements)) => {
            for (index, element) in elements.iter().enumerate() {
                let path = path.clone().element(index);
                if element.is_null() {
                    diagnostics.push(null_element(path, "is null"));
                } else {
                    check_elements(name, element_type, element, &path, diagnostics);
                }
            }
        }
        (Type::Set(element_type), Cty::List(elements)) => {
            for element in elements {
                if element.is_null() {
                    diagnostics.push(null_element(path.clone(), "has an element that is null"));
                } else {
                    check_elements(name, element_type, element, path, diagnostics);
                }
            }
        }
        (Type::Map(element_type), Cty::Map(entries)) => {
            for (key, entry) in entries {
                check_elements(
                    name,
                    element_type,
                    entry,
                    &path.clone().element(key),
                    diagnostics,
                );
            }
        }
        (Type::Object(types), object) => {
            for (key, ty) in types {
                check_elements(
                    name,
                    ty,
                    object.get(key),
                    &path.clone().attribute(key),
                    diagnostics,
                );
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::test_models::{Everything, Nested, applied, configured};
    use crate::{Model, Set, Value, path};

    /// A cluster.
    #[derive(Model, Clone, Debug, PartialEq)]
    struct Cluster {
        /// Name.
        #[attr(required)]
        name: Value<String>,
        /// Zones.
        #[attr(optional)]
        zones: Value<Vec<Value<String>>>,
        /// Node pools.
        #[block]
        pool: Value<BTreeMap<String, Pool>>,
    }

    /// A node pool.
    #[derive(Model, Clone, Debug, PartialEq)]
    struct Pool {
        /// Number of nodes.
        #[attr(required)]
        count: Value<i64>,
    }

    fn errors(name: Value<String>, zones: Value<Vec<Value<String>>>, count: Value<i64>) -> String {
        let cluster = Cluster {
            name,
            zones,
            pool: BTreeMap::from([("general".to_owned(), Pool { count })]).into(),
        };
        validate_config::<Cluster>(&Cluster::schema(), cluster.to_cty(), |_, _| {}).to_string()
    }

    #[test]
    fn accepts_unknown_values_and_null_in_optional_attributes() {
        assert_eq!(errors("a".into(), Value::Null, Value::unknown()), "");
    }

    #[test]
    fn reports_null_in_required_attributes_and_lists() {
        insta::assert_snapshot!(errors(Value::Null, vec!["a".into(), Value::Null].into(), Value::Null), @r#"
        name: `name` is required: `name` is null, for example because a variable has no value. Set a value.
        zones[1]: `zones` contains null: `zones[1]` is null. Remove the element, for example with `compact`.
        pool["general"].count: `count` is required: `pool["general"].count` is null, for example because a variable has no value. Set a value.
        "#);
    }

    #[test]
    fn refuses_computed_attributes_in_nested_blocks() {
        let config = Everything {
            optional_computed: "a".into(),
            with_default: 1.into(),
            list: vec![applied("a", "b")].into(),
            ..Everything::default()
        };
        let errors =
            validate_config::<Everything>(&Everything::schema(), config.to_cty(), |_, _| {});
        insta::assert_snapshot!(errors, @"list[0].computed: `computed` is read-only: The provider computes `list[0].computed`. Remove it.");
    }

    #[test]
    fn accepts_omitted_groups_and_reports_blocks_in_sets_without_an_index() {
        let errors = |config: Everything| {
            validate_config::<Everything>(&Everything::schema(), config.to_cty(), |_, _| {})
        };
        assert!(errors(Everything::default()).is_empty());
        let set = Set::from_iter([configured("b"), Nested::default()]);
        let errors = errors(Everything {
            set: set.into(),
            ..Everything::default()
        });
        assert_eq!(
            errors.iter().map(Diagnostic::path).collect::<Vec<_>>(),
            [&path!("set", "key")]
        );
    }

    #[test]
    fn reports_null_in_nested_collections() {
        let ty = Type::Map(Box::new(Type::Set(Box::new(Type::String))));
        let value = Cty::Map([("a".to_owned(), Cty::List(vec![Cty::Null]))].into());
        let mut errors = Diagnostics::new();
        check_elements("zones", &ty, &value, &path!("zones"), &mut errors);
        insta::assert_snapshot!(errors, @r#"zones["a"]: `zones` contains null: `zones["a"]` has an element that is null. Remove the element, for example with `compact`."#);
    }
}
