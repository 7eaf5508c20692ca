//! Follows an argument of a resource or a module call back to the variable that sets it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use hcl_edit::expr::Expression;
use hcl_edit::structure::{Block, Body};
use regex::Regex;

use crate::tree::{files, read};

/// Names of blocks and attributes, without the keys of collections.
pub(crate) type Path = Vec<String>;

static REFERENCE: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b(var|local)\.(\w+)").unwrap());

/// A module.
pub(crate) struct Layer {
    body: Body,
    locals: BTreeMap<String, String>,
    /// Each variable, and each attribute in its type.
    inputs: Vec<Path>,
}

impl Layer {
    pub(crate) fn read(folder: &str) -> Self {
        let folder = format!("terraform/{folder}");
        let names = files(&folder)
            .into_iter()
            .filter(|name| name.rsplit('.').next() == Some("tf"));
        Self::parse(
            &names
                .map(|name| read(&format!("{folder}/{name}")))
                .collect::<String>(),
        )
    }

    fn parse(text: &str) -> Self {
        let body: Body = text.parse().unwrap();
        let locals = body
            .get_blocks("locals")
            .flat_map(|block| block.body.attributes())
            .map(|local| (local.key.as_str().to_owned(), local.value.to_string()))
            .collect();
        let mut inputs = Vec::new();
        for variable in body.get_blocks("variable") {
            let path = [variable.labels[0].as_str().to_owned()];
            add_inputs(
                &path,
                &variable.body.get_attribute("type").unwrap().value,
                &mut inputs,
            );
        }
        Self {
            body,
            locals,
            inputs,
        }
    }

    fn call(&self, label: &str) -> Option<&Block> {
        self.body
            .get_blocks("resource")
            .chain(self.body.get_blocks("module"))
            .find(|block| block.labels[0].as_str() == label)
    }

    /// Returns the input that reaches an argument of the resource type or the module call `label`.
    pub(crate) fn input_for(&self, label: &str, argument: &[String]) -> Option<Path> {
        let call = self.call(label)?;
        let mut variables = BTreeSet::new();
        let (value, rest) = self.find(&call.body, argument, &mut variables)?;
        let text = value.to_string();
        self.add_variables(&text, &mut variables);
        let words: BTreeSet<&str> = text
            .split(|it: char| !it.is_alphanumeric() && it != '_')
            .collect();
        let name = &argument[argument.len() - rest.len() - 1];
        let is_source = |input: &&Path| {
            let Some([.., source]) = input.strip_suffix(rest) else {
                return false;
            };
            // Unless it is the whole value, its name must show that it is not just a condition.
            let is_passed = text.trim().ends_with(&format!(".{source}"))
                || source.ends_with(name)
                    && (words.contains(source.as_str()) || words.contains("value"));
            is_passed && variables.contains(&input[0])
        };
        self.inputs.iter().find(is_source).cloned()
    }

    /// Returns the innermost expression on a path, and the rest of the path.
    fn find<'a>(
        &self,
        body: &'a Body,
        path: &'a [String],
        variables: &mut BTreeSet<String>,
    ) -> Option<(&'a Expression, &'a [String])> {
        let (name, rest) = path.split_first()?;
        if let Some(attribute) = body.get_attribute(name) {
            return descend(&attribute.value, rest);
        }
        if let Some(block) = body.get_blocks(name).next() {
            return self.find(&block.body, rest, variables);
        }
        let dynamic = body
            .get_blocks("dynamic")
            .find(|block| block.labels[0].as_str() == name)?;
        self.add_variables(
            &dynamic.body.get_attribute("for_each")?.value.to_string(),
            variables,
        );
        self.find(
            &dynamic.body.get_blocks("content").next()?.body,
            rest,
            variables,
        )
    }

    /// Adds the variables that an expression uses, also through locals.
    fn add_variables(&self, text: &str, variables: &mut BTreeSet<String>) {
        for reference in REFERENCE.captures_iter(text) {
            if &reference[1] == "var" {
                variables.insert(reference[2].to_owned());
            } else {
                self.add_variables(&self.locals[&reference[2]], variables);
            }
        }
    }
}

fn descend<'a>(
    value: &'a Expression,
    path: &'a [String],
) -> Option<(&'a Expression, &'a [String])> {
    match (value, path) {
        (Expression::Object(object), [name, rest @ ..]) => {
            let (_, value) = object
                .iter()
                .find(|(key, _)| key.as_ident().is_some_and(|key| key.as_str() == name))?;
            descend(value.expr(), rest)
        }
        (Expression::Conditional(choice), _) if choice.true_expr.is_null() => {
            descend(&choice.false_expr, path)
        }
        (Expression::Conditional(choice), _) => descend(&choice.true_expr, path),
        (Expression::FuncCall(call), [_, ..]) if call.name.name.as_str() == "merge" => {
            let objects = call.args.iter().filter(|argument| argument.is_object());
            let last = objects.filter_map(|object| descend(object, path)).last();
            last.or(Some((value, path)))
        }
        _ => Some((value, path)),
    }
}

fn add_inputs(path: &[String], constraint: &Expression, inputs: &mut Vec<Path>) {
    match constraint {
        Expression::FuncCall(call) => return add_inputs(path, call.args.get(0).unwrap(), inputs),
        Expression::Object(object) => {
            for (key, value) in object {
                let name = key.as_ident().unwrap().as_str().to_owned();
                add_inputs(&[path, &[name]].concat(), value.expr(), inputs);
            }
        }
        _ => {}
    }
    inputs.push(path.to_vec());
}

#[test]
fn an_input_must_be_declared_and_passed() {
    let layer = Layer::parse(
        r#"
        variable "pools" { type = map(object({ count = optional(number) })) }
        variable "nodes" { type = object({ count = number, zones = list(string) }) }
        variable "image" { type = string }
        locals { pools = var.pools }
        module "m" {
          pools = local.pools
          nodes = { count = var.nodes.count }
          image = var.image == null ? "a" : "b"
        }
        "#,
    );
    for (path, is_set) in [
        ("pools.count", true),
        ("pools.zones", false),
        ("nodes.count", true),
        ("nodes.zones", false),
        ("image", false),
    ] {
        let path: Path = path.split('.').map(str::to_owned).collect();
        assert_eq!(layer.input_for("m", &path).is_some(), is_set, "{path:?}");
    }
}
