use std::collections::BTreeMap;

use super::*;
use crate::cty::Cty;
use crate::model::BlockValue;
use crate::test_models::{Everything, Nested, applied, configured};
use crate::{GroupBlock, Model, Path, Set, Value, consistency, path};

fn proposed(prior: Option<&Everything>, config: &Everything) -> Everything {
    let prior = prior.map_or(Cty::Null, BlockValue::to_cty);
    let block = Everything::schema();
    let proposed = propose(&block, &prior, &config.to_cty());
    consistency::check_plan(&block, &prior, &config.to_cty(), &proposed)
        .expect("a proposed plan is consistent");
    Everything::from_cty(proposed, &Path::root()).unwrap()
}

#[test]
fn new_resources_have_defaults_and_unknown_computed_attributes() {
    let config = Everything {
        optional: "o".into(),
        map: BTreeMap::from([("label".into(), configured("k"))]).into(),
        ..Everything::default()
    };
    let plan = proposed(None, &config);
    assert_eq!((plan.optional, plan.with_default), ("o".into(), 7.into()));
    assert_eq!(
        (plan.optional_computed, plan.computed),
        (Value::unknown(), Value::unknown())
    );
    assert_eq!(
        plan.map.known().unwrap()["label"],
        Nested {
            key: "k".into(),
            computed: Value::unknown()
        }
    );
    assert_eq!(
        (plan.single, plan.list, plan.set),
        (Value::Null, vec![].into(), Set::new().into())
    );
    assert_eq!(
        plan.group,
        GroupBlock(Nested {
            key: Value::Null,
            computed: Value::unknown()
        })
        .into()
    );
}

#[test]
fn computed_attributes_keep_their_prior_values_if_nothing_changes() {
    let prior = Everything {
        optional: "o".into(),
        optional_computed: "oc".into(),
        with_default: 7.into(),
        computed: "c".into(),
        single: applied("s", "1").into(),
        group: GroupBlock(applied("g", "2")).into(),
        list: vec![applied("x", "3"), applied("y", "4")].into(),
        set: [applied("a", "5"), applied("b", "6")]
            .into_iter()
            .collect::<Set<_>>()
            .into(),
        map: BTreeMap::from([("label".into(), applied("k", "7"))]).into(),
    };
    let config = Everything {
        optional: "o".into(),
        single: configured("s").into(),
        group: GroupBlock(configured("g")).into(),
        list: vec![configured("x"), configured("y")].into(),
        set: [configured("b"), configured("a")]
            .into_iter()
            .collect::<Set<_>>()
            .into(),
        map: BTreeMap::from([("label".into(), configured("k"))]).into(),
        ..Everything::default()
    };
    assert_eq!(proposed(Some(&prior), &config), prior);
}

#[test]
fn unknown_blocks_stay_unknown() {
    let config = Everything {
        map: Value::unknown(),
        list: Value::unknown(),
        ..Everything::default()
    };
    let plan = proposed(None, &config);
    assert!(plan.map.is_unknown() && plan.list.is_unknown());
}

#[test]
fn changed_attributes_require_replacement_but_removed_blocks_do_not() {
    let two = BTreeMap::from([
        ("a".to_owned(), configured("1")),
        ("b".to_owned(), configured("2")),
    ]);
    let one = BTreeMap::from([("a".to_owned(), configured("changed"))]);
    let prior = Everything {
        map: two.into(),
        ..Everything::default()
    }
    .to_cty();
    let planned = Everything {
        map: one.into(),
        ..Everything::default()
    }
    .to_cty();
    assert_eq!(
        requires_replace(&Everything::schema(), &prior, &planned),
        [path!("map", ["a"], "key")]
    );
}

#[test]
fn added_blocks_replace_the_resource_if_the_schema_says_so() {
    let block = Everything::schema();
    let without = Everything::default().to_cty();
    let with = Everything {
        single: configured("s").into(),
        optional: "o".into(),
        ..Everything::default()
    }
    .to_cty();
    assert_eq!(
        requires_replace(&block, &without, &with),
        [path!("optional"), path!("single")]
    );
    assert_eq!(requires_replace(&block, &with, &with), []);
}

#[test]
fn data_sources_have_defaults_and_null_computed_attributes() {
    let config = Everything {
        single: configured("s").into(),
        ..Everything::default()
    };
    let actual = Everything::from_cty(
        with_defaults(&Everything::schema(), &config.to_cty()),
        &Path::root(),
    )
    .unwrap();
    let decoded = Everything::from_cty(config.to_cty(), &Path::root()).unwrap();
    assert_eq!(
        actual,
        Everything {
            with_default: 7.into(),
            ..decoded
        }
    );
}

/// A server.
#[derive(Model, Clone, Debug, PartialEq, Default)]
struct Server {
    /// Listeners.
    #[block]
    listener: Value<Set<Listener>>,
    /// Disks.
    #[block(requires_replace)]
    disk: Value<Vec<Nested>>,
}

/// A listener.
#[derive(Model, Clone, Debug, PartialEq, Default)]
struct Listener {
    /// Port.
    #[attr(optional, computed)]
    port: Value<i64>,
    /// ID.
    #[attr(computed)]
    id: Value<String>,
    /// Certificate.
    #[block]
    certificate: Value<Nested>,
}

fn server(listeners: impl IntoIterator<Item = Listener>) -> Cty {
    Server {
        listener: Set::from_iter(listeners).into(),
        disk: Value::Null,
    }
    .to_cty()
}

#[test]
fn unchanged_blocks_in_a_set_find_their_prior_blocks() {
    let listener = |port: Option<i64>, id: Option<&str>| Listener {
        port: port.into(),
        id: id.map(str::to_owned).into(),
        certificate: Value::Null,
    };
    let prior = server([
        listener(Some(80), Some("a")),
        listener(Some(8080), Some("b")),
    ]);
    // The block without a port fits both prior blocks.
    let config = server([listener(None, None), listener(Some(80), None)]);
    assert_eq!(propose(&Server::schema(), &prior, &config), prior);
}

#[test]
fn blocks_in_a_set_replace_the_resource_only_if_a_requires_replace_attribute_changes() {
    let listener = |port: i64, key: &str| Listener {
        port: port.into(),
        id: Value::Null,
        certificate: configured(key).into(),
    };
    let paths = |planned: Cty| {
        requires_replace(
            &Server::schema(),
            &server([listener(1, "a"), listener(2, "b")]),
            &planned,
        )
    };
    assert_eq!(
        paths(server([listener(1, "a"), listener(2, "changed")])),
        [path!("listener")]
    );
    assert_eq!(paths(server([listener(1, "a")])), []);

    let with_set = |blocks: Vec<Nested>| {
        Everything {
            set: Set::from_iter(blocks).into(),
            ..Everything::default()
        }
        .to_cty()
    };
    let paths = |planned| {
        requires_replace(
            &Everything::schema(),
            &with_set(vec![applied("a", "1")]),
            &with_set(planned),
        )
    };
    assert_eq!(paths(vec![applied("a", "changed")]), []);
    assert_eq!(paths(vec![applied("a", "1"), applied("added", "2")]), []);
    assert_eq!(paths(vec![applied("changed", "1")]), [path!("set")]);
}

#[test]
fn unknown_blocks_replace_the_resource_if_their_final_value_could() {
    let unknown = Server {
        disk: Value::unknown(),
        ..Server::default()
    }
    .to_cty();
    assert_eq!(
        requires_replace(&Server::schema(), &Server::default().to_cty(), &unknown),
        [path!("disk")]
    );

    let unknown = Everything {
        list: Value::unknown(),
        ..Everything::default()
    }
    .to_cty();
    let with_block = Everything {
        list: vec![configured("a")].into(),
        ..Everything::default()
    }
    .to_cty();
    assert_eq!(
        requires_replace(&Everything::schema(), &with_block, &unknown),
        [path!("list")]
    );
    assert_eq!(
        requires_replace(
            &Everything::schema(),
            &Everything::default().to_cty(),
            &unknown
        ),
        []
    );

    let unknown = Everything {
        group: Value::unknown(),
        ..Everything::default()
    }
    .to_cty();
    assert_eq!(
        requires_replace(
            &Everything::schema(),
            &Everything::default().to_cty(),
            &unknown
        ),
        [path!("group")]
    );
}

/// A firewall.
#[derive(Model, Clone, Debug, PartialEq, Default)]
struct Firewall {
    /// Changes with every update.
    #[attr(computed)]
    etag: Value<String>,
    /// Chosen once.
    #[attr(optional, computed, requires_replace)]
    zone: Value<String>,
    #[block]
    unkeyed: Value<Vec<Rule>>,
    #[block(key = "name")]
    keyed: Value<Vec<Rule>>,
}

/// A rule.
#[derive(Model, Clone, Debug, PartialEq)]
struct Rule {
    /// Name.
    #[attr(required)]
    name: Value<String>,
    /// Port.
    #[attr(required, requires_replace)]
    port: Value<u16>,
    /// ID.
    #[attr(computed, stable)]
    id: Value<String>,
}

/// Plans to change the rules `a` on port 1 and `b` on port 2, in both lists.
fn change_rules(rules: &[(&str, u16)]) -> (Firewall, Vec<Path>) {
    let firewall = |rules: &[(&str, u16)], is_applied: bool| {
        let computed = |text: &str| Value::from(is_applied.then(|| text.to_owned()));
        let rule = |&(name, port): &(&str, u16)| Rule {
            name: name.into(),
            port: port.into(),
            id: computed(name),
        };
        let rules = Value::Known(rules.iter().map(rule).collect::<Vec<_>>());
        Firewall {
            etag: computed("1"),
            zone: computed("east"),
            unkeyed: rules.clone(),
            keyed: rules,
        }
        .to_cty()
    };
    let (block, prior) = (Firewall::schema(), firewall(&[("a", 1), ("b", 2)], true));
    let plan = propose(&block, &prior, &firewall(rules, false));
    let paths = requires_replace(&block, &prior, &plan);
    (Firewall::from_cty(plan, &Path::root()).unwrap(), paths)
}

fn ids(rules: &Value<Vec<Rule>>) -> Vec<&str> {
    let rules = rules.known().unwrap().iter();
    rules.map(|rule| rule.id.as_str().unwrap_or("?")).collect()
}

#[test]
fn blocks_in_a_list_never_get_the_values_of_a_neighbor() {
    for (rules, unkeyed, keyed) in [
        (&[("b", 2)][..], &["b"][..], &["b"][..]),
        (&[("b", 2), ("a", 1)], &["b", "a"], &["b", "a"]),
        (&[("c", 3), ("a", 1)], &["?", "a"], &["?", "a"]),
        (&[("b", 3)], &["?"], &["b"]),
        (&[("b", 2), ("b", 2)], &["?", "b"], &["?", "b"]),
    ] {
        let (plan, _) = change_rules(rules);
        assert_eq!(ids(&plan.unkeyed), unkeyed, "{rules:?}");
        assert_eq!(ids(&plan.keyed), keyed, "{rules:?}");
    }
}

#[test]
fn an_update_keeps_only_stable_values() {
    let (plan, _) = change_rules(&[("a", 1)]);
    assert_eq!((plan.etag, plan.zone), (Value::unknown(), "east".into()));
}

#[test]
fn a_block_with_a_key_replaces_the_resource_only_if_it_changes_itself() {
    let replaces = |rules| change_rules(rules).1.contains(&path!("keyed"));
    assert!(!replaces(&[("b", 2)]));
    assert!(replaces(&[("b", 1)]));
}
