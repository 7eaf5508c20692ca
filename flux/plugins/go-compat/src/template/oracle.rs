//! Compares templates with Go's own library, which `flux-oracle` runs. What this module supports
//! must give the same text, or fail in both.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests"
)]

use serde_json::{Value as Json, json};

use super::{Template, TemplateError, Value};

/// The number of generated templates.
const GENERATED: usize = 6000;

const TEMPLATES: &[&str] = &[
    "name: << inputs.text >>\n",
    "a <<- inputs.text ->> b",
    "a <<- /* a comment */ ->> b<</* another */>>c",
    "<< if inputs.yes >>yes<< else >>no<< end >>",
    "<< if inputs.no >>1<< else if eq inputs.text \"Some-Text\" >>2<< else >>3<< end >>",
    "<<- range $app := inputs.apps >>\n- << $app.name >>: << get $app \"port\" | default 80 >>\n\
     <<- end >>",
    "<< range $index, $app := inputs.apps >><< $index >>=<< $app.name >>,<< end >>",
    "<< range $key, $value := inputs.map >><< $key >>=<< $value >>,<< else >>none<< end >>",
    "<< range inputs.empty >>x<< else >>none<< end >>",
    "<< range inputs.list >><< if eq . \"b\" >><< continue >><< end >><< if eq . \"d\" >><< \
     break >><< end >><< . >><< end >>",
    "<< with inputs.map >><< .a >><< .missing >><< end >>",
    "<< with $x := inputs.map.a >><< $x >><< else >>none<< end >>",
    "<< with inputs.empty >>x<< else with inputs.text >><< . >><< end >>",
    "<< $x := 1 >><< if true >><< $x = 2 >><< $y := 3 >><< $y >><< end >><< $x >>",
    "<< $x := 1 >><< if true >><< $x := 2 >><< $x >><< end >><< $x >>",
    "<< if true >><< $y := 3 >><< end >><< $y >>",
    "<< inputs.missing >>",
    "<< inputs.map.missing >>",
    "<< inputs.text.missing >>",
    "<< (index inputs.apps 0).name >>",
    "<< (index inputs.apps 9).name >>",
    "<< inputs >>",
    "<< inputs.nothing >>",
    "<< inputs.list >><< inputs.map >><< inputs.float >><< inputs.large >>",
    "<< inputs.map | toYaml | nindent 4 >>",
    "<< inputs.apps | toYaml | indent 2 >>",
    "<< toYaml inputs.multi >>",
    "<< inputs.text | quote >><< inputs.int | quote >><< quote nil inputs.text >>",
    "<< printf \"%s-%d %v %q %t %%\" inputs.text inputs.int inputs.list inputs.text true >>",
    "<< printf \"%05d|%5d|%-5d|%-6s|%6s|\" 42 42 42 \"ab\" \"ab\" >>",
    "<< `raw \"text\"` >>",
    "<< \"a\\tb\\\"c\\\\\" >>",
    "<< and inputs.yes inputs.missing >>",
    "<< and inputs.no inputs.missing >>",
    "<< or inputs.yes inputs.missing >>",
    "<< len inputs.list >><< len inputs.map >><< len inputs.text >>",
    "<< 1 | add 2 | mul 3 >>",
    "<< inputs.int | int | until | toString >>",
    "<< trunc inputs.int inputs.text >>",
    "<< trunc 3 inputs.text >><< trunc -3 inputs.text >>",
    "<< nosuchfunction >>",
    "<< now >>",
    "<< inputs.text.x",
    "<< if true >>",
    "<< end >>",
    "<< \"text\" | \"text\" >>",
    "<< . >>",
    "<< $ >>",
    "<< fail \"stop\" >>",
    "<< dict \"a\" 1 \"b\" (list 1 2) | toJson >>",
    "<< ternary \"a\" \"b\" inputs.yes >><< ternary \"a\" \"b\" false >>",
    "<< \"Some Name & Co. (UK)\" | slugify >><< \"--a__b--\" | slugify >>",
    "<< slugify \"a very long name that has many words and must therefore be cut somewhere in \
     the middle\" >>",
    "<< regexReplaceAll \"[^a-z]+\" \"ab12cd\" \"-\" >><< regexMatch \"^a\" \"abc\" >><< \
     regexFind \"[0-9]+\" \"a12b\" >>",
    "<< regexReplaceAll \"a(b)\" \"abab\" \"${1}x\" >><< regexReplaceAll \"a(b)\" \"abab\" \
     \"$1x\" >>",
    "<< sha256sum \"a\" >><< adler32sum \"a\" >><< b64enc \"a\" >><< b64dec \"YQ==\" >>",
    "<< fromJson \"{\\\"a\\\": [1, 2.5, null]}\" >>",
    "<< inputs\n.text >>",
    "<< inputs.list | join \",\" >><< splitList \"-\" \"a-b\" | first >><< (split \"-\" \
     \"a-b\")._1 >>",
];

/// Arguments of generated calls.
const ARGUMENTS: &[&str] = &[
    "inputs.text",
    "inputs.int",
    "inputs.float",
    "inputs.yes",
    "inputs.list",
    "inputs.map",
    "inputs.apps",
    "inputs.empty",
    "inputs.nothing",
    "inputs.multi",
    "inputs.numbers",
    "\"a\"",
    "\"\"",
    "\"b-c\"",
    "\"5\"",
    "\"2001-01-01\"",
    "0",
    "2",
    "-1",
    "true",
    "nil",
    "(list 1 \"a\" nil)",
    "(int inputs.int)",
    "(dict \"a\" 1)",
];

const FUNCTIONS: &[&str] = &[
    "add",
    "add1",
    "all",
    "and",
    "any",
    "append",
    "atoi",
    "cat",
    "coalesce",
    "compact",
    "concat",
    "contains",
    "deepEqual",
    "default",
    "dict",
    "dig",
    "div",
    "empty",
    "eq",
    "first",
    "ge",
    "get",
    "gt",
    "has",
    "hasKey",
    "hasPrefix",
    "hasSuffix",
    "indent",
    "index",
    "initial",
    "int",
    "int64",
    "join",
    "last",
    "le",
    "len",
    "list",
    "lower",
    "lt",
    "max",
    "min",
    "mod",
    "mul",
    "mustFirst",
    "ne",
    "nindent",
    "not",
    "omit",
    "or",
    "pick",
    "prepend",
    "print",
    "quote",
    "repeat",
    "replace",
    "rest",
    "reverse",
    "slugify",
    "sortAlpha",
    "split",
    "splitList",
    "squote",
    "sub",
    "substr",
    "ternary",
    "toJson",
    "toPrettyJson",
    "toRawJson",
    "toString",
    "toStrings",
    "toYaml",
    "trim",
    "trimAll",
    "trimPrefix",
    "trimSuffix",
    "trunc",
    "tuple",
    "uniq",
    "until",
    "upper",
    "without",
];

fn inputs() -> Json {
    json!({
        "text": "Some-Text", "int": 7, "large": 1_000_000, "float": 1.5, "yes": true, "no": false, "nothing": null, "empty": [],
        "multi": "two\nlines\n", "list": ["a", "b", "c", "d"], "numbers": [3, 1, 2], "map": {"b": "x: y", "a": 1, "c": [true, null]},
        "apps": [{"name": "one"}, {"name": "two", "port": 8080}],
    })
}

/// Generates calls of one to four arguments, some of which are piped.
fn generated() -> Vec<String> {
    let mut state = 88_172_645_463_325_252_u64;
    let mut choose = |from: &'static [&'static str]| {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        from[usize::try_from(state >> 33).unwrap() % from.len()]
    };
    let call = |_| {
        let function = choose(FUNCTIONS);
        let count = choose(&["", ".", "..", "...", ".", ".."]).len();
        let mut arguments: Vec<&str> = (0..count).map(|_| choose(ARGUMENTS)).collect();
        let piped = if choose(&["", "piped"]).is_empty() {
            None
        } else {
            arguments.pop()
        };
        let call = format!("{function} {}", arguments.join(" "));
        piped.map_or_else(
            || format!("<< {call} >>"),
            |piped| format!("<< {piped} | {call} >>"),
        )
    };
    (0..GENERATED).map(call).collect()
}

#[test]
#[ignore = "needs flux-oracle"]
fn renders_templates_like_go() {
    let templates: Vec<String> = TEMPLATES
        .iter()
        .map(|template| (*template).to_owned())
        .chain(generated())
        .collect();
    let requests: Vec<Json> = templates
        .iter()
        .map(|template| json!({"template": template, "inputs": inputs()}))
        .collect();
    let answers = test_support::oracle::ask("flux-oracle", &requests);
    let inputs = Value::from_json(&inputs());
    let mut equal = 0;
    let mut unsupported = 0;
    let mut different = Vec::new();
    for (index, (template, theirs)) in templates.iter().zip(&answers).enumerate() {
        match (
            Template::parse(template).and_then(|parsed| parsed.render(&inputs)),
            &theirs["text"],
        ) {
            (Ok(ours), Json::String(theirs)) if ours == *theirs => equal += 1,
            (Err(TemplateError::Invalid(_)), Json::Null) => equal += 1,
            (Err(TemplateError::Unsupported(_)), _) if index >= TEMPLATES.len() => unsupported += 1,
            (ours, _) => different.push(format!("{template}\n  ours: {ours:?}\n  Go: {theirs}")),
        }
    }
    println!("{equal} equal, {unsupported} not supported");
    assert!(
        different.is_empty(),
        "{} differ:\n{}",
        different.len(),
        different.join("\n")
    );
    assert!(
        equal > GENERATED * 9 / 10,
        "only {equal} templates are supported"
    );
}
