//! Describes and calls functions.

use tf_provider_protocol::tfplugin5::{self, call_function};

use super::convert::encode_diagnostics;
use super::{Service, convert, unknown_type};
use crate::diagnostics::Diagnostics;
use crate::erased::function::ErasedFunction;
use crate::panics;
use crate::path::{Path, PathStep};
use crate::provider::Provider;
use crate::schema::Parameter;

impl<P: Provider> Service<P> {
    pub(super) fn call(&self, request: &call_function::Request) -> call_function::Response {
        let name = &request.name;
        let function = self.types.functions.get(name);
        let result = function
            .ok_or_else(|| unknown_type("function", name))
            .and_then(|function| call(function, &request.arguments));
        match result {
            Ok(result) => call_function::Response {
                result: Some(result),
                error: None,
            },
            Err(errors) => call_function::Response {
                result: None,
                error: Some(tfplugin5::FunctionError {
                    function_argument: function
                        .zip(errors.iter().next())
                        .and_then(|(function, error)| argument_at(function, error.path())),
                    text: encode_diagnostics::<P>(errors)
                        .iter()
                        .map(message)
                        .collect(),
                }),
            },
        }
    }
}

fn call(
    function: &ErasedFunction,
    arguments: &[tfplugin5::DynamicValue],
) -> Result<tfplugin5::DynamicValue, Diagnostics> {
    let parameters = &function.signature.parameters;
    let variadic = parameters.iter().filter(|parameter| parameter.is_variadic);
    let arguments = arguments
        .iter()
        .zip(parameters.iter().chain(variadic.cycle()))
        .map(|(argument, parameter)| convert::decode_argument(argument, &parameter.ty))
        .collect::<Result<_, _>>()?;
    let description = format!("The function `{}`", function.name);
    let result = panics::catch_panic_sync(&description, || (function.call)(arguments))??;
    convert::encode_value(&result, &function.output)
}

/// Returns the index of the argument that a path starts with.
fn argument_at(function: &ErasedFunction, path: &Path) -> Option<i64> {
    let [PathStep::Attribute(name), rest @ ..] = path.steps() else {
        return None;
    };
    let mut parameters = (0..).zip(&function.signature.parameters);
    let (index, parameter) = parameters.find(|(_, parameter)| parameter.name == name)?;
    match rest {
        _ if !parameter.is_variadic => Some(index),
        [PathStep::Index(offset), ..] => Some(index + offset),
        _ => None,
    }
}

/// Terraform continues its own sentence with the message, and adds a period.
fn message(error: &tfplugin5::Diagnostic) -> String {
    let text = format!("{}. {}", error.summary, error.detail);
    text.trim_end_matches(['.', ' ']).to_owned()
}

pub(super) fn encode_function(function: &ErasedFunction) -> tfplugin5::Function {
    let description = &function.signature.description;
    let parameters = |is_variadic: bool| {
        let all = function.signature.parameters.iter();
        all.filter(move |it| it.is_variadic == is_variadic)
            .map(encode_parameter)
    };
    tfplugin5::Function {
        parameters: parameters(false).collect(),
        variadic_parameter: parameters(true).next(),
        r#return: Some(tfplugin5::function::Return {
            r#type: function.output.to_json().to_string().into_bytes(),
        }),
        summary: description.lines().take(1).collect(),
        description: description.clone(),
        description_kind: tfplugin5::StringKind::Markdown.into(),
        deprecation_message: String::new(),
    }
}

fn encode_parameter(parameter: &Parameter) -> tfplugin5::function::Parameter {
    tfplugin5::function::Parameter {
        name: parameter.name.to_owned(),
        r#type: parameter.ty.to_json().to_string().into_bytes(),
        allow_null_value: parameter.allows_null,
        // Terraform then makes the result unknown, without a call.
        allow_unknown_values: false,
        description: parameter.description.to_owned(),
        description_kind: tfplugin5::StringKind::Markdown.into(),
    }
}
