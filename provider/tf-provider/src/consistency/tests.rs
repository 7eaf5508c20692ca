use super::*;
use crate::model::BlockValue;
use crate::test_models::{Everything, Nested, applied, configured};
use crate::{Refinement, Set, Value, path};

/// Returns the paths of the errors.
fn paths(result: Result<(), Diagnostics>) -> Vec<String> {
    result
        .err()
        .iter()
        .flatten()
        .map(|diagnostic| diagnostic.path().to_string())
        .collect()
}

fn plan(config: &Everything, prior: Option<&Everything>, planned: &Everything) -> Vec<String> {
    let prior = prior.map_or(Cty::Null, BlockValue::to_cty);
    paths(check_plan(
        &Everything::schema(),
        &prior,
        &config.to_cty(),
        &planned.to_cty(),
    ))
}

fn apply(planned: &Everything, state: &Everything) -> Vec<String> {
    paths(check_apply(
        &Everything::schema(),
        &planned.to_cty(),
        &state.to_cty(),
    ))
}

#[test]
fn plans_contain_configured_or_prior_values() {
    let config = Everything {
        optional: "new".into(),
        with_default: 7.into(),
        ..Everything::default()
    };
    let prior = Everything {
        optional: "old".into(),
        ..config.clone()
    };
    assert_eq!(plan(&config, None, &config), [] as [String; 0]);
    assert_eq!(plan(&config, Some(&prior), &prior), [] as [String; 0]);
    let other = Everything {
        optional: "other".into(),
        ..config.clone()
    };
    assert_eq!(plan(&config, Some(&prior), &other), ["optional"]);
    let unknown = Everything {
        optional: Value::unknown(),
        ..config.clone()
    };
    assert_eq!(plan(&config, None, &unknown), ["optional"]);
    let computed = Everything {
        computed: Value::unknown(),
        optional_computed: "x".into(),
        ..config.clone()
    };
    assert_eq!(plan(&config, None, &computed), [] as [String; 0]);
}

#[test]
fn plans_contain_the_configured_blocks() {
    let config = Everything {
        list: vec![configured("a")].into(),
        ..Everything::default()
    };
    let more = Everything {
        list: vec![configured("a"), configured("b")].into(),
        ..Everything::default()
    };
    assert_eq!(plan(&config, None, &more), ["list"]);
    let unknown = Everything {
        list: Value::unknown(),
        ..Everything::default()
    };
    assert_eq!(plan(&config, None, &unknown), ["list"]);
    assert_eq!(plan(&unknown, None, &config), ["list"]);
    let changed = Everything {
        list: vec![configured("z")].into(),
        ..Everything::default()
    };
    assert_eq!(plan(&config, None, &changed), ["list[0].key"]);
}

#[test]
fn blocks_in_a_set_cannot_be_unknown_as_a_whole() {
    let with_block = |block: Value<Nested>| Everything {
        set: Set::<Nested>::from_iter([block]).into(),
        ..Everything::default()
    };
    assert_eq!(
        plan(
            &with_block(Value::Known(configured("a"))),
            None,
            &with_block(Value::unknown())
        ),
        ["set"]
    );
}

#[test]
fn results_contain_the_known_values_of_the_plan() {
    let planned = Everything {
        computed: Value::Unknown(Refinement::not_null().with_prefix("i-")),
        optional: "o".into(),
        list: vec![Nested {
            key: "k".into(),
            computed: Value::unknown(),
        }]
        .into(),
        set: [Nested {
            key: "k".into(),
            computed: Value::unknown(),
        }]
        .into_iter()
        .collect::<Set<_>>()
        .into(),
        ..Everything::default()
    };
    let consistent = Everything {
        computed: "i-1".into(),
        optional: "o".into(),
        list: vec![applied("k", "c")].into(),
        set: [applied("k", "c")].into_iter().collect::<Set<_>>().into(),
        ..Everything::default()
    };
    assert_eq!(apply(&planned, &consistent), [] as [String; 0]);
    assert_eq!(
        apply(
            &planned,
            &Everything {
                computed: "x-1".into(),
                ..consistent.clone()
            }
        ),
        ["computed"]
    );
    assert_eq!(
        apply(
            &planned,
            &Everything {
                computed: Value::Null,
                ..consistent.clone()
            }
        ),
        ["computed"]
    );
    assert_eq!(
        apply(
            &planned,
            &Everything {
                computed: Value::unknown(),
                ..consistent.clone()
            }
        ),
        ["computed"]
    );
    assert_eq!(
        apply(
            &planned,
            &Everything {
                optional: "other".into(),
                ..consistent.clone()
            }
        ),
        ["optional"]
    );
    assert_eq!(
        apply(
            &planned,
            &Everything {
                list: vec![].into(),
                ..consistent.clone()
            }
        ),
        ["list"]
    );
    assert_eq!(
        apply(
            &planned,
            &Everything {
                list: vec![applied("z", "c")].into(),
                ..consistent.clone()
            }
        ),
        ["list[0].key"]
    );
    let set: Set<Nested> = [applied("z", "c")].into_iter().collect();
    assert_eq!(
        apply(
            &planned,
            &Everything {
                set: set.into(),
                ..consistent
            }
        ),
        ["set"]
    );
}

#[test]
fn states_have_no_unknown_values() {
    let nested = Nested {
        key: "b".into(),
        computed: Value::unknown(),
    };
    let state = Everything {
        computed: Value::unknown(),
        list: vec![applied("a", "c"), nested].into(),
        ..Everything::default()
    };
    assert_eq!(
        unknown_paths(&Everything::schema(), &state.to_cty()),
        [path!("computed"), path!("list", [1], "computed")]
    );
    let set: Set<Nested> = [Nested {
        key: "b".into(),
        computed: Value::unknown(),
    }]
    .into_iter()
    .collect();
    let state = Everything {
        set: set.into(),
        ..Everything::default()
    };
    assert_eq!(
        unknown_paths(&Everything::schema(), &state.to_cty()),
        [path!("set")]
    );
}
