//! Compiles and evaluates CEL expressions. Only functions that behave like those of an API server
//! are supported.

use std::sync::Arc;

use cel::common::ast::Expr;
use cel::common::types::{CelBool, CelString};
use cel::{Context, Env, ExecutionError, IdedExpr, Program, Value, extensions};

use super::conversions;
use crate::re2;

/// The parser is recursive. Longer or more deeply nested expressions could overflow the stack.
const MAX_LENGTH: usize = 4096;
const MAX_NESTING: usize = 48;

/// The stack that expressions within these limits need, in a build without optimizations.
pub(super) const STACK_SIZE: usize = 256 << 20;

/// Functions and operators with the same results as in an API server.
const SUPPORTED: [&str; 61] = [
    "_?_:_",
    "_&&_",
    "_||_",
    "!_",
    "_-_",
    "_+_",
    "_*_",
    "_/_",
    "_%_",
    "_==_",
    "_!=_",
    "_>=_",
    "_<=_",
    "_>_",
    "_<_",
    "-_",
    "_[_]",
    "@not_strictly_false",
    "@in",
    "size",
    "contains",
    "startsWith",
    "endsWith",
    "matches",
    "int",
    "uint",
    "double",
    "string",
    "bool",
    "bytes",
    "type",
    "dyn",
    "duration",
    "timestamp",
    "getFullYear",
    "getMonth",
    "getDayOfYear",
    "getDayOfMonth",
    "getDate",
    "getDayOfWeek",
    "getHours",
    "getMinutes",
    "getSeconds",
    "getMilliseconds",
    "charAt",
    "indexOf",
    "lastIndexOf",
    "join",
    "lowerAscii",
    "upperAscii",
    "replace",
    "split",
    "substring",
    "trim",
    "hasValue",
    "value",
    "or",
    "_?._",
    "_[?_]",
    "orValue",
    "isIP",
];

/// The result of a rule.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Valid,
    Invalid,
    /// A runtime error, for which an API server also rejects the object.
    Error(String),
    /// The `cel` crate cannot evaluate the rule like an API server.
    Unsupported,
}

/// Whether the parser can read an expression with a stack of `STACK_SIZE`.
pub(super) fn is_within_limits(text: &str) -> bool {
    let mut depth = 0_usize;
    for letter in text.bytes() {
        match letter {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > MAX_NESTING {
            return false;
        }
    }
    text.len() <= MAX_LENGTH
}

/// An environment with the functions of Kubernetes.
pub(super) struct Engine {
    env: Arc<Env>,
    duration: Option<Program>,
    timestamp: Option<Program>,
    none: Option<Program>,
}

impl Engine {
    /// Returns `None` if the functions cannot be declared, which would be a bug.
    pub(super) fn new() -> Option<Self> {
        let mut env = Env::stdlib();
        extensions::strings(&mut env).ok()?;
        cel::add_overload!(env, fn is_ip: (CelString) -> CelBool, name = "isIP").ok()?;
        cel::add_overload!(env, fn matches: (CelString, CelString) -> Result<CelBool>).ok()?;
        cel::add_member_overload!(env, fn matches: (CelString, CelString) -> Result<CelBool>)
            .ok()?;
        conversions::add_checks(&mut env).ok()?;
        let [duration, timestamp, none] = ["duration(self)", "timestamp(self)", "optional.none()"]
            .map(|text| env.compile(text).ok());
        Some(Engine {
            env: Arc::new(env),
            duration,
            timestamp,
            none,
        })
    }

    /// Compiles an expression. Returns `None` if it is invalid or unsupported.
    pub(super) fn compile(&self, text: &str) -> Option<Program> {
        if !is_within_limits(text) {
            return None;
        }
        let program = self.env.compile(text).ok()?;
        let is_supported =
            |name: &&str| SUPPORTED.contains(name) || conversions::CHECKS.contains(name);
        program
            .references()
            .functions()
            .iter()
            .all(is_supported)
            .then_some(program)
    }

    pub(super) fn context(&self) -> Context<'static, 'static> {
        Context::with_env(Arc::clone(&self.env))
    }

    pub(super) fn duration(&self, text: &str) -> Option<Value> {
        self.convert(self.duration.as_ref()?, text)
    }

    pub(super) fn timestamp(&self, text: &str) -> Option<Value> {
        self.convert(self.timestamp.as_ref()?, text)
    }

    /// Returns `optional.none()`.
    pub(super) fn none(&self) -> Option<Value> {
        self.none.as_ref()?.execute(&self.context()).ok()
    }

    /// Returns `optional.of(value)`.
    pub(super) fn some(&self, value: Value) -> Option<Value> {
        let mut context = self.context();
        context.add_variable_from_value("self", value);
        self.env
            .compile("optional.of(self)")
            .ok()?
            .execute(&context)
            .ok()
    }

    fn convert(&self, program: &Program, text: &str) -> Option<Value> {
        let mut context = self.context();
        context.add_variable_from_value("self", text.to_owned());
        program.execute(&context).ok()
    }
}

/// Evaluates a rule with the variables in `context`.
pub(super) fn evaluate(program: &Program, context: &Context<'_, '_>) -> Outcome {
    match program.execute(context) {
        Ok(Value::Bool(true)) => Outcome::Valid,
        Ok(Value::Bool(false)) => Outcome::Invalid,
        Err(ExecutionError::NoSuchKey(key)) => Outcome::Error(format!("no such key: {key}")),
        Err(ExecutionError::IndexOutOfBounds(_)) => {
            Outcome::Error("index out of bounds".to_owned())
        }
        Err(ExecutionError::DivisionByZero(_)) => Outcome::Error("division by zero".to_owned()),
        Err(ExecutionError::RemainderByZero(_)) => Outcome::Error("modulus by zero".to_owned()),
        Err(ExecutionError::Overflow(..)) => Outcome::Error("integer overflow".to_owned()),
        Err(ExecutionError::FunctionError { function, .. })
            if function == "substring" || function == "charAt" =>
        {
            Outcome::Error(format!("`{function}` beyond the end"))
        }
        Ok(_) | Err(_) => Outcome::Unsupported,
    }
}

fn is_ip(text: &CelString<'_>) -> CelBool {
    let address = text.inner().parse::<std::net::IpAddr>();
    let mapped = |address: &std::net::IpAddr| matches!(address, std::net::IpAddr::V6(six) if six.to_ipv4_mapped().is_some());
    CelBool::from(address.is_ok_and(|address| !mapped(&address)))
}

fn matches(text: &CelString<'_>, pattern: &CelString<'_>) -> Result<CelBool, ExecutionError> {
    let matches = re2::matches(pattern.inner(), text.inner());
    matches
        .map(CelBool::from)
        .ok_or_else(|| ExecutionError::function_error("matches", "unsupported pattern"))
}

/// Calls `callback` for each part of an expression.
pub(super) fn visit<'e>(expression: &'e IdedExpr, callback: &mut impl FnMut(&'e Expr)) {
    use cel::common::ast::EntryExpr;
    callback(&expression.expr);
    match &expression.expr {
        Expr::Call(one) => {
            for part in one.target.as_deref().into_iter().chain(&one.args) {
                visit(part, callback);
            }
        }
        Expr::Comprehension(one) => {
            for part in [
                &one.iter_range,
                &one.accu_init,
                &one.loop_cond,
                &one.loop_step,
                &one.result,
            ] {
                visit(part, callback);
            }
        }
        Expr::List(list) => list.elements.iter().for_each(|part| visit(part, callback)),
        Expr::Map(map) => {
            for entry in &map.entries {
                if let EntryExpr::MapEntry(entry) = &entry.expr {
                    visit(&entry.key, callback);
                    visit(&entry.value, callback);
                }
            }
        }
        Expr::Select(select) => visit(&select.operand, callback),
        Expr::Struct(_) | Expr::Unspecified | Expr::Ident(_) | Expr::Literal(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashMap;

    use proptest::prelude::*;

    use super::*;

    /// Runs a job with the stack that rules have.
    fn with_stack<T: Send>(job: impl FnOnce() -> T + Send) -> T {
        std::thread::scope(|scope| {
            std::thread::Builder::new()
                .stack_size(STACK_SIZE)
                .spawn_scoped(scope, job)
                .unwrap()
                .join()
                .unwrap()
        })
    }

    fn outcome(engine: &Engine, text: &str) -> Outcome {
        let Some(program) = engine.compile(text) else {
            return Outcome::Unsupported;
        };
        let mut context = engine.context();
        let values = [
            ("text", Value::from("a.b".to_owned())),
            ("number", Value::Int(3)),
            ("none", Value::Null),
        ];
        context.add_variable_from_value(
            "self",
            HashMap::from(values.map(|(name, value)| (name.to_owned(), value))),
        );
        evaluate(&program, &context)
    }

    #[test]
    fn evaluates_rules_like_kubernetes() {
        let cases = [
            (
                "self.number == 3.0 && self.number < 3.5 && 3u == self.number",
                Outcome::Valid,
            ),
            ("self.nothing == 1 || true", Outcome::Valid),
            ("false && self.nothing == 1", Outcome::Invalid),
            (
                "self.nothing == 1 || false",
                Outcome::Error("no such key: nothing".to_owned()),
            ),
            (
                "has(self.none) && self.none == null && !has(self.nothing)",
                Outcome::Valid,
            ),
            (
                "self.?nothing.orValue(7) == 7 && self.?number.orValue(7) == 3",
                Outcome::Valid,
            ),
            ("[0, 1].exists(x, 1 / x == 1)", Outcome::Valid),
            (
                "[0, 1].all(x, 1 / x == 1)",
                Outcome::Error("division by zero".to_owned()),
            ),
            (
                "9223372036854775807 + self.number > 0",
                Outcome::Error("integer overflow".to_owned()),
            ),
            (
                "[1][self.number] == 1",
                Outcome::Error("index out of bounds".to_owned()),
            ),
            (
                "'aé€'.size() == 3 && 'aé€'.substring(1) == 'é€'",
                Outcome::Valid,
            ),
            (
                r"!'a\u00e9'.matches(r'^a\w$') && 'ab'.matches(r'^a\w$') && matches('a', '[[:alpha:]]')",
                Outcome::Valid,
            ),
            (
                r"!'\u0663'.matches(r'\d') && !'\u00a0'.matches(r'\s') && !'\u00e9'.matches(r'\b')",
                Outcome::Valid,
            ),
            (
                "duration('1h30m') > duration('90s') && duration('1.5h') == duration('90m')",
                Outcome::Valid,
            ),
            (
                "isIP('1.2.3.4') && isIP('::1') && !isIP('::ffff:1.2.3.4') && !isIP('1.2.3') && \
                 !isIP('fe80::1%eth0')",
                Outcome::Valid,
            ),
            ("self.number", Outcome::Unsupported),
            ("unknown == 1", Outcome::Unsupported),
            ("[1, 2].sum() == 3", Outcome::Unsupported),
            ("[1].all(i, v, v == 1)", Outcome::Unsupported),
            ("'a'.matches('(')", Outcome::Unsupported),
            (
                "string(1.5) == '1.5' && string(self.number) == '3' && string(timestamp(0)) == \
                 '1970-01-01T00:00:00Z'",
                Outcome::Valid,
            ),
            (
                "uint('01') == 1u && uint(self.number) == 3u",
                Outcome::Valid,
            ),
            ("string(1e21) == '1e+21'", Outcome::Unsupported),
            (
                "timestamp('2024-01-01 00:00:00Z') == timestamp(0)",
                Outcome::Unsupported,
            ),
            (
                "timestamp('2024-01-01T00:00:60Z') == timestamp(0)",
                Outcome::Unsupported,
            ),
            ("uint('+1') == 1u", Outcome::Unsupported),
        ];
        let engine = Engine::new().unwrap();
        for (text, expected) in cases {
            assert_eq!(outcome(&engine, text), expected, "{text}");
        }
    }

    #[test]
    fn the_most_nested_rules_fit_on_the_stack() {
        let nested = |open: &str, close: &str| {
            format!("{}1{}", open.repeat(MAX_NESTING), close.repeat(MAX_NESTING))
        };
        let mut rules = vec![
            nested("(", ")"),
            nested("[", "]"),
            nested("{1:", "}"),
            nested("size(", ")"),
            nested("[0][", "]"),
        ];
        for link in [
            " + 1", ".a", " || x", " && x", "?1:1", "[0]", ".a()", " == 1", " in x", ".?a", "-1",
            "*1",
        ] {
            let chain = format!("x{}", link.repeat((MAX_LENGTH - 200) / link.len()));
            rules.push(format!(
                "{}{chain}{}",
                "(".repeat(MAX_NESTING),
                ")".repeat(MAX_NESTING)
            ));
        }
        rules.extend(
            ["!", "-", "1?", "!-"]
                .map(|sign| format!("{}x", sign.repeat((MAX_LENGTH - 10) / sign.len()))),
        );
        with_stack(|| {
            let engine = Engine::new().unwrap();
            for rule in &rules {
                assert!(rule.len() <= MAX_LENGTH);
                outcome(&engine, rule);
            }
        });
    }

    /// Parts of rules in random order.
    fn random_rules() -> impl Strategy<Value = String> {
        let piece = prop_oneof![
            proptest::sample::select(vec![
                "self",
                ".text",
                ".number",
                "none",
                "'a'",
                "\"",
                "'",
                "1",
                "0",
                "-9223372036854775808",
                "9223372036854775807",
                "1u",
                "1e308",
                "(",
                ")",
                "[",
                "]",
                "{",
                "}",
                ",",
                ".",
                "?",
                ":",
                " + ",
                " - ",
                " * ",
                " / ",
                " % ",
                " == ",
                " < ",
                " in ",
                " && ",
                " || ",
                "!",
                "-",
                ".all(x, ",
                ".exists_one(x, ",
                ".filter(x, ",
                ".map(x, ",
                "has(",
                "size(",
                ".matches(",
                ".split(",
                ".join(",
                ".substring(",
                ".charAt(",
                ".indexOf(",
                ".replace(",
                "duration(",
                "timestamp(",
                "int(",
                "uint(",
                "double(",
                "string(",
                "bytes(",
                "type(",
                "b'\\xff'",
                "r'\\d'",
                "'\\u00e9'",
                "'\\'",
                "'99999999999999h'",
                "'-1.5h'",
                "'2024-01-01T00:00:00Z'",
                "'9999-12-31T23:59:59Z'",
                ".getHours(",
                "'UTC'",
                ".?x",
                "[?",
                ".orValue(",
                "cel.bind(x, ",
                "{'a': 1}",
                "[1, 2]",
                "x",
            ])
            .prop_map(str::to_owned),
            "\\PC{0,3}",
        ];
        proptest::collection::vec(piece, 0..14).prop_map(|pieces| pieces.concat())
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 1500, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn rules_never_panic(text in random_rules()) {
            with_stack(|| outcome(&Engine::new().unwrap(), &text));
        }

        #[test]
        fn formatted_values_never_panic(text in "[-+]?[0-9]{0,20}[.]?[0-9]{0,20}(h|m|s|ms|us|µs|ns|d|)([0-9]{1,20}(h|m|s))?") {
            let engine = Engine::new().unwrap();
            engine.duration(&text);
            engine.timestamp(&text);
        }
    }
}
