//! Executes parsed templates.

use super::parse::{Node, Operand, Pipeline, Term};
use super::value::{MAX_TEXT, Value, field, too_large};
use super::{Result, functions, invalid, unsupported};

/// More than any sensible template needs.
const MAX_STEPS: usize = 2_000_000;

pub(super) fn execute(nodes: &[Node], inputs: &Value) -> Result<String> {
    let variables = vec![("$".to_owned(), Value::Nil)];
    let mut evaluator = Evaluator {
        inputs,
        variables,
        output: String::new(),
        steps: 0,
    };
    match evaluator.nodes(nodes, &Value::Nil)? {
        Flow::Next => Ok(evaluator.output),
        Flow::Break | Flow::Continue => {
            invalid("`break` and `continue` are only allowed in `range`")
        }
    }
}

/// Where execution continues.
#[derive(PartialEq)]
enum Flow {
    Next,
    Break,
    Continue,
}

struct Evaluator<'t> {
    inputs: &'t Value,
    /// The innermost variables come last.
    variables: Vec<(String, Value)>,
    output: String,
    steps: usize,
}

impl Evaluator<'_> {
    /// Counts work, so that a template cannot run forever.
    fn spend(&mut self, steps: usize) -> Result<()> {
        self.steps = self.steps.saturating_add(steps);
        if self.steps > MAX_STEPS {
            unsupported("it takes too many steps")
        } else {
            Ok(())
        }
    }

    fn nodes(&mut self, nodes: &[Node], dot: &Value) -> Result<Flow> {
        for node in nodes {
            self.spend(1)?;
            let outer = self.variables.len();
            let flow = match node {
                Node::Text(text) => {
                    self.write(text)?;
                    Flow::Next
                }
                Node::Action(pipeline) => {
                    let value = self.pipeline(pipeline, dot)?;
                    if pipeline.variables.is_empty() {
                        self.write(&if value == Value::Nil {
                            "<no value>".to_owned()
                        } else {
                            value.print()?
                        })?;
                    }
                    // The variables stay until the block ends.
                    continue;
                }
                Node::If {
                    condition,
                    then,
                    otherwise,
                } => {
                    let holds = self.pipeline(condition, dot)?.is_true()?;
                    self.nodes(if holds { then } else { otherwise }, dot)?
                }
                Node::With {
                    value,
                    then,
                    otherwise,
                } => {
                    let value = self.pipeline(value, dot)?;
                    if value.is_true()? {
                        self.nodes(then, &value)?
                    } else {
                        self.nodes(otherwise, dot)?
                    }
                }
                Node::Range {
                    items,
                    body,
                    otherwise,
                } => self.range(items, body, otherwise, dot)?,
                Node::Break => Flow::Break,
                Node::Continue => Flow::Continue,
            };
            self.variables.truncate(outer);
            if flow != Flow::Next {
                return Ok(flow);
            }
        }
        Ok(Flow::Next)
    }

    fn write(&mut self, text: &str) -> Result<()> {
        self.output.push_str(text);
        if self.output.len() > MAX_TEXT {
            too_large()
        } else {
            Ok(())
        }
    }

    fn range(
        &mut self,
        pipeline: &Pipeline,
        body: &[Node],
        otherwise: &[Node],
        dot: &Value,
    ) -> Result<Flow> {
        let items: Vec<(Value, Value)> = match self.pipeline(pipeline, dot)? {
            Value::Nil => Vec::new(),
            Value::List(items) => {
                let positions = (0..).map(Value::Int);
                positions.zip(items.iter().cloned()).collect()
            }
            Value::Map(map) => map
                .iter()
                .map(|(key, item)| (Value::text(key), item.clone()))
                .collect(),
            Value::Int(_) | Value::Int64(_) => {
                return unsupported("`range` over a number is not supported");
            }
            other => {
                return invalid(format!(
                    "`range` cannot iterate over a {}",
                    other.type_name()
                ));
            }
        };
        if items.is_empty() {
            return self.nodes(otherwise, dot);
        }
        let scope = self.variables.len();
        for (key, item) in items {
            match pipeline.variables.as_slice() {
                [] => {}
                [one] => self.set(one, item.clone())?,
                [first, second, ..] => {
                    self.set(first, key)?;
                    self.set(second, item.clone())?;
                }
            }
            let flow = self.nodes(body, &item)?;
            self.variables.truncate(scope);
            if flow == Flow::Break {
                break;
            }
        }
        Ok(Flow::Next)
    }

    fn set(&mut self, name: &str, value: Value) -> Result<()> {
        match self
            .variables
            .iter_mut()
            .rev()
            .find(|(known, _)| known == name)
        {
            Some((_, variable)) => {
                *variable = value;
                Ok(())
            }
            None => invalid(format!("the variable `{name}` does not exist")),
        }
    }

    fn pipeline(&mut self, pipeline: &Pipeline, dot: &Value) -> Result<Value> {
        let mut last: Option<Value> = None;
        for command in &pipeline.commands {
            last = Some(self.command(command, dot, last)?);
        }
        let value = last.unwrap_or(Value::Nil);
        for name in &pipeline.variables {
            if pipeline.assigns {
                self.set(name, value.clone())?;
            } else {
                self.variables.push((name.clone(), value.clone()));
            }
        }
        Ok(value)
    }

    /// Evaluates a command. `last` is the result of the previous one.
    fn command(&mut self, operands: &[Operand], dot: &Value, last: Option<Value>) -> Result<Value> {
        let Some((first, arguments)) = operands.split_first() else {
            return invalid("a command is missing");
        };
        match &first.term {
            Term::Function(name) if first.fields.is_empty() => {
                self.call(name, arguments, dot, last)
            }
            _ if !arguments.is_empty() || last.is_some() => {
                invalid("only functions have arguments")
            }
            Term::Constant(Value::Nil) => invalid("`nil` is not a command"),
            _ => self.operand(first, dot),
        }
    }

    fn operand(&mut self, operand: &Operand, dot: &Value) -> Result<Value> {
        self.spend(1)?;
        let value = match &operand.term {
            Term::Constant(value) => value.clone(),
            Term::Dot => dot.clone(),
            Term::Variable(name) => {
                match self.variables.iter().rev().find(|(known, _)| known == name) {
                    Some((_, value)) => value.clone(),
                    None => return invalid(format!("the variable `{name}` does not exist")),
                }
            }
            Term::Function(name) => self.call(name, &[], dot, None)?,
            Term::Pipeline(pipeline) => self.pipeline(pipeline, dot)?,
        };
        operand
            .fields
            .iter()
            .try_fold(value, |value, name| field(&value, name))
    }

    fn call(
        &mut self,
        name: &str,
        operands: &[Operand],
        dot: &Value,
        last: Option<Value>,
    ) -> Result<Value> {
        if name == "inputs" {
            return if operands.is_empty() && last.is_none() {
                Ok(self.inputs.clone())
            } else {
                invalid("`inputs` has no arguments")
            };
        }
        let mut arguments = Vec::with_capacity(operands.len() + 1);
        for operand in operands {
            let value = self.operand(operand, dot)?;
            // `and` and `or` stop at the first argument that decides the result.
            if (name == "and" && !value.is_true()?) || (name == "or" && value.is_true()?) {
                return Ok(value);
            }
            arguments.push(value);
        }
        arguments.extend(last);
        let result = functions::call(name, &arguments)?;
        self.spend(functions::size(&result, MAX_STEPS))?;
        Ok(result)
    }
}
