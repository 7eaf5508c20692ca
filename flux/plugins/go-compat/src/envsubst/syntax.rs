//! The syntax of substitutions. It follows the scanner of `envsubst`, which decides character by
//! character: a pattern ends at the next `/`, whatever surrounds that.

use super::error::EnvsubstError;

const MAX_DEPTH: usize = 100;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    Text(String),
    Substitution(Substitution),
}

/// A substitution, such as `${name:=value}`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Substitution {
    pub(crate) name: String,
    /// The operator, such as `:=`, `//` or `^^`. Empty if there is none.
    pub(crate) operator: String,
    pub(crate) arguments: Vec<Part>,
}

impl Substitution {
    /// Returns whether the substitution has a default value. (`-`, `+` and `?` are only valid after
    /// a `:`.)
    pub(crate) fn has_default(&self) -> bool {
        matches!(self.operator.as_str(), "=" | ":=" | ":-" | ":+" | ":?")
    }
}

/// Splits a text into substitutions and the text between them.
pub(crate) fn parse(text: &str) -> Result<Vec<Part>, EnvsubstError> {
    let mut scanner = Scanner {
        text,
        at: 0,
        depth: 0,
    };
    let mut parts = Vec::new();
    while !scanner.is_done() {
        if scanner.is_at_start() {
            parts.push(Part::Substitution(scanner.substitution()?));
        } else {
            parts.push(Part::Text(scanner.text()));
        }
    }
    Ok(parts)
}

/// Escape sequences, which stand for their second character.
#[derive(Clone, Copy, PartialEq)]
enum Escapes {
    None,
    /// `$$`, `\/`, `\\`.
    All,
}

struct Scanner<'t> {
    text: &'t str,
    at: usize,
    depth: usize,
}

impl Scanner<'_> {
    fn rest(&self) -> &str {
        &self.text[self.at..]
    }

    fn is_done(&self) -> bool {
        self.at >= self.text.len()
    }

    fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    /// Returns whether a substitution starts here.
    fn is_at_start(&self) -> bool {
        self.rest().starts_with("${")
    }

    fn error(&self, start: usize, reason: &'static str) -> EnvsubstError {
        let line = 1 + self.text[..start].matches('\n').count();
        let near = self.text[start..]
            .lines()
            .next()
            .unwrap_or_default()
            .chars()
            .take(24)
            .collect();
        EnvsubstError::Syntax { line, near, reason }
    }

    /// Reads characters while they are accepted. With `stop_at_start`, stops where a substitution
    /// starts.
    fn read(
        &mut self,
        accepts: impl Fn(char) -> bool,
        escapes: Escapes,
        stop_at_start: bool,
    ) -> String {
        let mut out = String::new();
        while let Some(c) = self.peek() {
            if stop_at_start && self.is_at_start() {
                break;
            }
            let next = self.rest().chars().nth(1);
            let is_escape = matches!((c, next), ('$', Some('$')) | ('\\', Some('/' | '\\')));
            if is_escape && escapes == Escapes::All {
                // Both characters are ASCII.
                self.at += 2;
                out.extend(next);
            } else if accepts(c) {
                self.at += c.len_utf8();
                out.push(c);
            } else {
                break;
            }
        }
        out
    }

    /// Reads up to the next substitution. `$$` is an escaped `$`.
    fn text(&mut self) -> String {
        let mut out = String::new();
        while !self.is_done() && !self.is_at_start() {
            let rest = self.rest();
            let (text, length) = match rest.find('$') {
                Some(0) if rest.starts_with("$$") => ("$", 2),
                Some(0) => ("$", 1),
                Some(end) => (&rest[..end], end),
                None => (rest, rest.len()),
            };
            out.push_str(text);
            self.at += length;
        }
        out
    }

    /// Reads the longest of these operators.
    fn operator(&mut self, operators: &[&str]) -> String {
        let longest = operators
            .iter()
            .filter(|operator| self.rest().starts_with(**operator))
            .max_by_key(|operator| operator.len());
        let longest = longest.copied().unwrap_or_default();
        self.at += longest.len();
        longest.to_owned()
    }

    fn close(&mut self, start: usize) -> Result<(), EnvsubstError> {
        if self.peek() == Some('}') {
            self.at += 1;
            return Ok(());
        }
        Err(self.error(start, "missing `}`"))
    }

    fn substitution(&mut self) -> Result<Substitution, EnvsubstError> {
        let start = self.at;
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return Err(self.error(start, "too many nested substitutions"));
        }
        self.at += 2;
        let ident = |c: char| c.is_alphabetic() || is_digit(c) || c == '_';
        if self.peek() == Some('#') {
            self.at += 1;
            let name = self.read(ident, Escapes::None, false);
            if name.is_empty() {
                return Err(self.error(start, "missing name"));
            }
            self.close(start)?;
            self.depth -= 1;
            return Ok(Substitution {
                name,
                operator: "#".to_owned(),
                arguments: Vec::new(),
            });
        }
        let name = self.read(ident, Escapes::None, false);
        if name.is_empty() {
            return Err(self.error(start, "missing name"));
        }
        let (operator, arguments) = self.operation(start)?;
        self.close(start)?;
        self.depth -= 1;
        Ok(Substitution {
            name,
            operator,
            arguments,
        })
    }

    /// Reads an operator with its arguments.
    fn operation(&mut self, start: usize) -> Result<(String, Vec<Part>), EnvsubstError> {
        let not_closing = |c: char| c != '}';
        match self.peek() {
            Some(':') => match self.rest().chars().nth(1) {
                Some('=' | '-' | '?' | '+') => self.default(start, &[":=", ":-", ":?", ":+"]),
                Some(c) if c.is_ascii() => {
                    self.at += 1;
                    let mut arguments =
                        vec![self.argument(start, |c| c != ':' && c != '}', Escapes::None)?];
                    if self.peek() == Some(':') {
                        self.read(|c| c == ':', Escapes::None, false);
                        arguments.push(self.argument(start, not_closing, Escapes::None)?);
                    }
                    Ok((":".to_owned(), arguments))
                }
                _ => Err(self.error(start, "missing offset")),
            },
            Some('=') => self.default(start, &["="]),
            Some(',' | '^') => Ok((
                self.operator(&[",", ",,", "^", "^^", ",^", "^,"]),
                Vec::new(),
            )),
            Some('#') => {
                let operator = self.operator(&["#", "##"]);
                Ok((
                    operator,
                    vec![self.argument(start, not_closing, Escapes::None)?],
                ))
            }
            Some('%') => {
                let operator = self.operator(&["%", "%%"]);
                Ok((
                    operator,
                    vec![self.argument(start, not_closing, Escapes::None)?],
                ))
            }
            Some('/') => {
                let operator = self.operator(&["/", "//", "/#", "/%"]);
                let mut arguments = vec![self.argument(start, |c| c != '/', Escapes::All)?];
                if self.read(|c| c == '/', Escapes::None, false).is_empty() {
                    return Err(self.error(start, "missing `/`"));
                }
                if self.peek() != Some('}') {
                    arguments.push(self.argument(start, not_closing, Escapes::All)?);
                }
                Ok((operator, arguments))
            }
            _ => Ok((String::new(), Vec::new())),
        }
    }

    fn default(
        &mut self,
        start: usize,
        operators: &[&str],
    ) -> Result<(String, Vec<Part>), EnvsubstError> {
        let operator = self.operator(operators);
        let mut arguments = Vec::new();
        while self.peek() != Some('}') {
            arguments.push(self.argument(start, |c| c != '}', Escapes::None)?);
        }
        Ok((operator, arguments))
    }

    /// Reads an argument: a substitution, or text, which cannot be empty.
    fn argument(
        &mut self,
        start: usize,
        accepts: impl Fn(char) -> bool,
        escapes: Escapes,
    ) -> Result<Part, EnvsubstError> {
        if self.is_at_start() {
            return Ok(Part::Substitution(self.substitution()?));
        }
        let before = self.at;
        let text = self.read(accepts, escapes, true);
        if self.at == before {
            return Err(self.error(start, "missing argument"));
        }
        Ok(Part::Text(text))
    }
}

/// Approximates Go's `unicode.IsDigit`.
fn is_digit(c: char) -> bool {
    c.is_ascii_digit() || (!c.is_ascii() && c.is_numeric() && !c.is_alphabetic())
}
