//! Evaluates substitutions.

use super::error::EnvsubstError;
use super::glob::Glob;
use super::syntax::{Part, Substitution, parse};

/// Substitutes the variables in a text. `value` returns the value of a variable. Unset variables
/// become their default, or else `unset`. It is an error if there is neither.
pub fn expand<'v>(
    text: &str,
    value: &impl Fn(&str) -> Option<&'v str>,
    unset: Option<&str>,
) -> Result<String, EnvsubstError> {
    let mut out = String::with_capacity(text.len());
    for part in parse(text)? {
        out.push_str(&evaluate(&part, value, unset)?);
    }
    Ok(out)
}

fn evaluate<'v>(
    part: &Part,
    value: &impl Fn(&str) -> Option<&'v str>,
    unset: Option<&str>,
) -> Result<String, EnvsubstError> {
    match part {
        Part::Text(text) => Ok(text.clone()),
        Part::Substitution(substitution) => {
            let arguments = substitution
                .arguments
                .iter()
                .map(|part| evaluate(part, value, unset));
            let arguments = arguments.collect::<Result<Vec<_>, _>>()?;
            let value = match (value(&substitution.name), unset) {
                (Some(value), _) => value,
                (None, _) if substitution.has_default() => "",
                (None, Some(unset)) => unset,
                (None, None) => return Err(EnvsubstError::Missing(substitution.name.clone())),
            };
            apply(substitution, value, &arguments)
        }
    }
}

fn apply(
    substitution: &Substitution,
    value: &str,
    arguments: &[String],
) -> Result<String, EnvsubstError> {
    let first = arguments.first().map_or("", String::as_str);
    let second = arguments.get(1).map(String::as_str);
    let cut = || EnvsubstError::Cut(substitution.name.clone());
    Ok(match substitution.operator.as_str() {
        "," => map_first(value, lower),
        ",," => value.chars().map(lower).collect(),
        "^" => map_first(value, upper),
        "^^" => value.chars().map(upper).collect(),
        "#" if arguments.is_empty() => value.len().to_string(),
        "#" => Glob::new(first)
            .trim(value.as_bytes(), false)
            .ok_or_else(cut)?,
        "##" => Glob::new(first)
            .trim(value.as_bytes(), true)
            .ok_or_else(cut)?,
        operator @ ("%" | "%%") => {
            let backwards = Glob::new(&reverse(first))
                .trim(reverse(value).as_bytes(), operator == "%%")
                .ok_or_else(cut)?;
            reverse(&backwards)
        }
        ":" => substring(&substitution.name, value, first, second)?,
        "/" => value.replacen(first, second.unwrap_or_default(), 1),
        "//" => value.replace(first, second.unwrap_or_default()),
        // `/#` and `/%` have no effect without a replacement.
        "/#" => match second {
            Some(second) if value.starts_with(first) => value.replacen(first, second, 1),
            _ => value.to_owned(),
        },
        "/%" => match (second, value.strip_suffix(first)) {
            (Some(second), Some(start)) => format!("{start}{second}"),
            _ => value.to_owned(),
        },
        // All of `=`, `:=`, `:-`, `:+` and `:?` set the default. Without an operator, there are no
        // arguments.
        _ if value.is_empty() => arguments.concat(),
        _ => value.to_owned(),
    })
}

fn substring(
    name: &str,
    value: &str,
    start: &str,
    length: Option<&str>,
) -> Result<String, EnvsubstError> {
    // Offsets count bytes, and negative ones from the end. Invalid numbers are ignored.
    let size = i64::try_from(value.len()).unwrap_or(i64::MAX);
    let Ok(mut start) = start.parse::<i64>() else {
        return Ok(value.to_owned());
    };
    if start < 0 {
        start = (size + start).max(0);
    }
    let mut end = size;
    if let Some(length) = length {
        let Ok(length) = length.parse::<i64>() else {
            return Ok(value.to_owned());
        };
        end = if length < 0 {
            size + length
        } else {
            start.saturating_add(length).min(size)
        };
    }
    if end < start {
        return Ok(String::new());
    }
    let range = usize::try_from(start).ok().zip(usize::try_from(end).ok());
    range
        .and_then(|(start, end)| value.get(start..end))
        .map(str::to_owned)
        .ok_or_else(|| EnvsubstError::Cut(name.to_owned()))
}

fn map_first(value: &str, change: fn(char) -> char) -> String {
    let mut chars = value.chars();
    chars.next().map(change).into_iter().chain(chars).collect()
}

fn reverse(value: &str) -> String {
    value.chars().rev().collect()
}

/// Like Go's `unicode.ToLower`, which returns exactly one character.
fn lower(c: char) -> char {
    if c == 'İ' {
        return 'i';
    }
    let mut mapped = c.to_lowercase();
    match (mapped.next(), mapped.next()) {
        (Some(one), None) => one,
        _ => c,
    }
}

fn upper(c: char) -> char {
    let mut mapped = c.to_uppercase();
    match (mapped.next(), mapped.next()) {
        (Some(one), None) => one,
        // These Greek letters also have a capital that is one character.
        _ => match c {
            '\u{1f80}'..='\u{1f87}' | '\u{1f90}'..='\u{1f97}' | '\u{1fa0}'..='\u{1fa7}' => {
                char::from_u32(u32::from(c) + 8).unwrap_or(c)
            }
            '\u{1fb3}' | '\u{1fc3}' | '\u{1ff3}' => char::from_u32(u32::from(c) + 9).unwrap_or(c),
            _ => c,
        },
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const VARIABLES: [(&str, &str); 6] = [
        ("a", "abcABC123ABCabc"),
        ("path", "/home/me/notes.tar.gz"),
        ("empty", ""),
        ("é", "élan"),
        ("n", "42"),
        ("B_1", "x y"),
    ];

    fn value(name: &str) -> Option<&'static str> {
        VARIABLES
            .iter()
            .find(|(known, _)| *known == name)
            .map(|(_, value)| *value)
    }

    fn read(text: &str) -> String {
        match expand(text, &value, None) {
            Ok(text) => text,
            Err(EnvsubstError::Syntax { .. }) => "(syntax)".to_owned(),
            Err(EnvsubstError::Missing(name)) => format!("(missing {name})"),
            Err(EnvsubstError::Cut(_)) => "(cut)".to_owned(),
        }
    }

    #[test]
    fn evaluates_operators_like_envsubst() {
        for (text, expected) in [
            ("plain $a {a} $", "plain $a {a} $"),
            ("${a}", "abcABC123ABCabc"),
            ("<${empty}>", "<>"),
            ("${no}", "(missing no)"),
            ("${no:=x}${no=y}${no:-z}${no:+p}${no:?q}", "xyzpq"),
            ("${empty:=x}", "x"),
            ("${a:=x}", "abcABC123ABCabc"),
            ("${no:=pre-${n}-post}", "pre-42-post"),
            ("${no:=${nope}}", "(missing nope)"),
            ("${#a} ${#é}", "15 5"),
            (
                "${a^} ${a^^} ${B_1^^}",
                "AbcABC123ABCabc ABCABC123ABCABC X Y",
            ),
            ("${a,} ${a,,}", "abcABC123ABCabc abcabc123abcabc"),
            ("${a,^}", "abcABC123ABCabc"),
            (
                "${a:3} ${a:3:3} ${a:-3}",
                "ABC123ABCabc ABC abcABC123ABCabc",
            ),
            ("${a:0-3}", "abcABC123ABCabc"),
            (
                "${a:20}|${a:2:100}|${a:x}",
                "|cABC123ABCabc|abcABC123ABCabc",
            ),
            (
                "${a:0:-1}|${a:1:-12}|${a:8:-8}|${a:20:-1}",
                "abcABC123ABCab|bc||",
            ),
            ("${é:1}", "(cut)"),
            ("${é:2}", "lan"),
            ("${a:${n}}", ""),
            (
                "${a/abc/x} ${a//abc/x} ${a//abc/}",
                "xABC123ABCabc xABC123ABCx ABC123ABC",
            ),
            (
                "${a/#abc/x} ${a/%abc/x} ${a/#abc/}",
                "xABC123ABCabc abcABC123ABCx abcABC123ABCabc",
            ),
            ("${path//\\//-}", "-home-me-notes.tar.gz"),
            (
                "${path#*/} ${path##*/}",
                "home/me/notes.tar.gz notes.tar.gz",
            ),
            (
                "${path%.*} ${path%%.*}",
                "/home/me/notes.tar /home/me/notes",
            ),
            (
                "${path#[!x]} ${path#[a-z/]}",
                "/home/me/notes.tar.gz home/me/notes.tar.gz",
            ),
            ("${path#[}", "/home/me/notes.tar.gz"),
            ("${é#?}", "(cut)"),
            ("${é##?}", "lan"),
            ("$${a} $$a $$$$ $$${a}", "${a} $a $$ $abcABC123ABCabc"),
            ("${no:=$$x}", "$$x"),
            ("${}", "(syntax)"),
            ("${a", "(syntax)"),
            ("${a-x}", "(syntax)"),
            ("${a b}", "(syntax)"),
            ("${a:}", "(syntax)"),
            ("${a/x}", "(syntax)"),
            ("${a[0]}", "(syntax)"),
            ("${a/x} and/or}", "abcABC123ABCabc"),
            ("${!a}", "(syntax)"),
            ("$(a) `a` $", "$(a) `a` $"),
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
    }

    #[test]
    fn syntax_errors_have_a_line() {
        let Err(error) = expand("a\nb\n  c: ${x-y} z\n", &value, None) else {
            panic!("accepted")
        };
        assert_eq!(error.to_string().split(':').next(), Some("line 3"));
        assert!(error.to_string().contains("`${x-y} z`"), "{error}");
    }

    proptest! {
        #[test]
        fn keeps_text_without_a_dollar_sign(text in "[^$\0]{0,40}") {
            prop_assert_eq!(read(&text), text);
        }

        #[test]
        fn unescapes_dollar_signs(text in "[a-z${}/:=\\\\ \n]{0,40}") {
            prop_assert_eq!(read(&text.replace('$', "$$")), text);
        }

        #[test]
        fn does_not_substitute_in_values(text in "[ -~]{0,20}") {
            let expanded = expand("<${v}${v:=x}>", &|_| Some(text.as_str()), None);
            let twice = if text.is_empty() { "x".to_owned() } else { format!("{text}{text}") };
            prop_assert_eq!(expanded, Ok(format!("<{twice}>")));
        }

        #[test]
        fn never_panics(text in "[a$${}}#%^,:/=?+\\-\\[\\]*!0-9é\\\\]{0,30}", v in "[a-c/.é]{0,8}") {
            let _ = expand(&text, &|_| Some(v.as_str()), None);
        }

        #[test]
        fn trims_the_shortest_and_longest_prefix(v in "[ab/.]{1,10}") {
            let short = expand("${v#*/}", &|_| Some(v.as_str()), None).unwrap_or_default();
            let long = expand("${v##*/}", &|_| Some(v.as_str()), None).unwrap_or_default();
            prop_assert!(v.ends_with(&short) && v.ends_with(&long) && long.len() <= short.len());
            prop_assert_eq!(short, v.split_once('/').map_or(v.as_str(), |(_, rest)| rest));
        }
    }
}
