//! Validates configurations: required values, then the validators of attributes, then those of the
//! whole block.

use crate::cty::{Cty, Type};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::model::{BlockValue, decode};
use crate::path::Path;
use crate::schema::{Block, Nesting};

/// Decodes a configuration and runs all validators. `validate` is the one of the resource, data
/// source or provider.
pub(crate) fn validate_config<M: BlockValue>(
    block: &Block,
    config: Cty,
    validate: impl FnOnce(&M, &mut Diagnostics),
) -> Diagnostics {
    let mut diagnostics = Diagnostics::new();
    check_nulls(block, &config, &Path::root(), &mut diagnostics);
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

/// Reports required attributes that are null, and null elements of lists and sets. Terraform
/// accepts both, for example from variables without a value. Null values in maps are not reported.
fn check_nulls(block: &Block, config: &Cty, path: &Path, diagnostics: &mut Diagnostics) {
    if !matches!(config, Cty::Map(_)) {
        return;
    }
    for (name, attribute) in &block.attributes {
        let value = config.get(name);
        let path = path.clone().attribute(name);
        if attribute.required && value.is_null() {
            diagnostics.push(
                Diagnostic::error(format!("`{name}` is required"))
                    .detail(format!(
                        "`{path}` is null, for example because a variable has no value. Set a \
                         value."
                    ))
                    .at(path),
            );
        } else {
            check_elements(name, &attribute.ty, value, &path, diagnostics);
        }
    }
    for (name, nested) in &block.blocks {
        let path = path.clone().attribute(name);
        match (nested.nesting, config.get(name)) {
            (Nesting::List, Cty::List(blocks)) => {
                for (index, config) in blocks.iter().enumerate() {
                    check_nulls(
                        &nested.block,
                        config,
                        &path.clone().element(index),
                        diagnostics,
                    );
                }
            }
            // Elements of a set have no path of their own.
            (Nesting::Set, Cty::List(blocks)) => {
                for config in blocks {
                    check_nulls(&nested.block, config, &path, diagnostics);
                }
            }
            (Nesting::Map, Cty::Map(blocks)) => {
                for (label, config) in blocks {
                    check_nulls(
                        &nested.block,
                        config,
                        &path.clone().element(label),
                        diagnostics,
                    );
                }
            }
            // The configuration omits the block, so its attributes are not required.
            (Nesting::Group, config) if *config == nested.absent() => {}
            (_, config) => check_nulls(&nested.block, config, &path, diagnostics),
        }
    }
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
    use crate::test_models::{Everything, Nested, configured};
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
