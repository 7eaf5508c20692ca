//! The inputs and outputs of the Terraform modules, with their nested attributes.

use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use hcl_edit::expr::Expression;
use hcl_edit::structure::Body;
use regex::Regex;

use crate::lines::{Lines, NULL};
use crate::release::Release;

/// The condition with which a validation lists the keys of a map.
static MAP_KEYS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"setsubtract\(try\(keys\(var\.([\w.]+)\), \[\]\), \[([^\]]+)\]").unwrap()
});

pub(crate) fn add(release: &Release, lines: &mut Lines) {
    for entry in fs::read_dir(release.checkout.join("terraform/modules")).unwrap() {
        let folder = entry.unwrap().path();
        if folder.is_dir() {
            add_module(&folder, lines);
        }
    }
}

fn add_module(folder: &Path, lines: &mut Lines) {
    let module = format!("module {}", folder.file_name().unwrap().display());
    let read = |file: &str| fs::read_to_string(folder.join(file)).unwrap();
    let text = read("variables.tf") + &read("outputs.tf");
    let body: Body = text.parse().unwrap();
    for variable in body.get_blocks("variable") {
        let path = format!("{module} input {}", variable.labels[0].as_str());
        let value = |name: &str| Some(&variable.body.get_attribute(name)?.value);
        lines.add(&path, value("default").map(text_of).as_deref());
        add_type(&path, value("type").unwrap(), lines);
    }
    // That module has the types of inputs that its parent takes as `any`.
    let nodes = fs::read_to_string(folder.join("nodes/variables.tf")).unwrap_or_default();
    for variable in nodes.parse::<Body>().unwrap().get_blocks("variable") {
        let path = format!("{module} input {}", variable.labels[0].as_str());
        let ty = variable.body.get_attribute("type").unwrap();
        add_type(&path, &ty.value, lines);
    }
    for found in MAP_KEYS.captures_iter(&text) {
        let (_, [path, keys]) = found.extract();
        for key in keys.split('"').skip(1).step_by(2) {
            lines.add(&format!("{module} input {path}.{key}"), Some(NULL));
        }
    }
    for output in body.get_blocks("output") {
        let path = format!("{module} output {}", output.labels[0].as_str());
        add_output(
            &path,
            &output.body.get_attribute("value").unwrap().value,
            lines,
        );
    }
}

/// Returns an expression without its comments.
fn text_of(expression: &Expression) -> String {
    let text = expression.to_string();
    let code = text.lines().filter(|line| !line.trim().starts_with('#'));
    Vec::from_iter(code).join(" ")
}

/// Returns the attributes of an object that is written out, by name.
fn attributes(expression: &Expression) -> impl Iterator<Item = (&str, &Expression)> {
    let entries = expression.as_object().into_iter().flat_map(|it| it.iter());
    entries.filter_map(|(key, value)| Some((key.as_ident()?.as_str(), value.expr())))
}

/// Adds the attributes of the objects in a type such as `map(object({ id = optional(string) }))`.
fn add_type(path: &str, ty: &Expression, lines: &mut Lines) {
    if let Some(inner) = ty.as_func_call().and_then(|call| call.args.get(0)) {
        return add_type(path, inner, lines);
    }
    // An attribute of this type only exists so that a validation can refuse it.
    for (name, inner) in attributes(ty).filter(|(_, ty)| text_of(ty).trim() != "optional(any)") {
        let path = format!("{path}.{name}");
        let optional = (inner.as_func_call()).filter(|call| call.name.name.as_str() == "optional");
        let default = optional.map(|call| call.args.get(1).map_or(NULL.to_owned(), text_of));
        lines.add(&path, default.as_deref());
        add_type(&path, inner, lines);
    }
}

fn add_output(path: &str, value: &Expression, lines: &mut Lines) {
    lines.add(path, None);
    match value {
        Expression::ForExpr(each) => add_output(path, &each.value_expr, lines),
        Expression::Conditional(choice) => {
            add_output(path, &choice.true_expr, lines);
            add_output(path, &choice.false_expr, lines);
        }
        _ => {
            for (name, inner) in attributes(value) {
                add_output(&format!("{path}.{name}"), inner, lines);
            }
        }
    }
}
