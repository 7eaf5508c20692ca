//! `docs/reference/environment-parity.md` matches the files in `environments`.

use inferadb_environment::Environment;
use serde_json::Value as Json;
use test_support::generated::assert_up_to_date;
use test_support::repository;

use crate::page::{table, without_backticks};
use crate::settings;
use crate::tree::{read, read_yaml};

const PAGE: &str = "docs/reference/environment-parity.md";
const ENVIRONMENTS: [&str; 4] = ["dev", "trial", "staging", "production"];

/// Returns the keys of an environment with those of its first region, and that cluster's settings.
fn values(name: &str) -> Json {
    let environment = Environment::open(repository(), name).unwrap();
    let region = &environment.regions()[0];
    let mut values = read_yaml(&environment.file());
    for (key, value) in values["regions"][&region.name].as_object().unwrap().clone() {
        values[key] = value;
    }
    for (key, value) in settings::read(repository(), &environment.cluster_name(region)) {
        values[key] = value.into();
    }
    let settings = environment.settings();
    if environment.profile().is_full() {
        values["backup"]["replicate"] = settings.backup.as_ref().unwrap().replicate.into();
        values["deletion_protection"] = settings.deletion_protection.into();
        values["public_endpoint"] = settings.has_public_endpoint().into();
        values["single_nat_gateway"] = region.single_nat_gateway.into();
        values["subnet_routers"] = settings.has_subnet_routers().into();
    }
    values
}

fn cell(value: &Json) -> String {
    match value {
        Json::Null => "-".to_owned(),
        Json::String(text) => text.clone(),
        Json::Array(items) => items.iter().map(cell).collect::<Vec<_>>().join(" "),
        _ => value.to_string(),
    }
}

#[test]
fn table_of_values_is_up_to_date() {
    let mut page = read(PAGE);
    let environments = ENVIRONMENTS.map(values);
    for row in table(
        &page,
        &[&["aspect", "key"], ENVIRONMENTS.as_slice()].concat(),
    ) {
        let key = without_backticks(&row[1]);
        let cells = environments
            .each_ref()
            .map(|values| cell(key.split('.').fold(values, |value, name| &value[name])));
        assert_ne!(cells, ["-"; 4], "no environment has `{key}`");
        let documented = row.join(" | ");
        assert!(
            page.contains(&documented),
            "the row of `{key}` has other spaces"
        );
        page = page.replace(&documented, &[&row[..2], &cells].concat().join(" | "));
    }
    assert_up_to_date(PAGE, &page);
}
