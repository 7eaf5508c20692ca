//! Splits a template into texts and actions, and actions into tokens.

use super::value::Value;
use super::{Result, invalid, unsupported};

const LEFT: &str = "<<";
const RIGHT: &str = ">>";
/// Go's white space in templates.
const SPACE: [char; 4] = [' ', '\t', '\r', '\n'];

pub(super) enum Segment {
    Text(String),
    Action(Vec<Token>),
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Token {
    pub(super) kind: Kind,
    /// Whether white space comes before the token.
    pub(super) spaced: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Kind {
    /// A keyword or the name of a function.
    Word(String),
    /// `.name`.
    Field(String),
    /// `$name`, with the dollar sign.
    Variable(String),
    Constant(Value),
    Dot,
    Pipe,
    /// `:=`.
    Declare,
    /// `=`.
    Assign,
    Comma,
    Open,
    Close,
}

/// Splits a template. Trim markers (`<<-` and `->>`) remove white space from the texts next to
/// them.
pub(super) fn split(template: &str) -> Result<Vec<Segment>> {
    let mut segments = Vec::new();
    let mut rest = template;
    let mut trims_next = false;
    loop {
        let (text, action) = rest
            .split_once(LEFT)
            .map_or((rest, None), |(text, action)| (text, Some(action)));
        let text = if trims_next {
            text.trim_start_matches(SPACE)
        } else {
            text
        };
        let Some(action) = action else {
            segments.push(Segment::Text(text.to_owned()));
            return Ok(segments);
        };
        let trimmed = action
            .strip_prefix('-')
            .filter(|action| action.starts_with(SPACE));
        segments.push(Segment::Text(
            if trimmed.is_some() {
                text.trim_end_matches(SPACE)
            } else {
                text
            }
            .to_owned(),
        ));
        let action = trimmed.unwrap_or(action);
        let comment = trimmed.map_or(action, |action| action.trim_start_matches(SPACE));
        if let Some(comment) = comment.strip_prefix("/*") {
            let Some((_, after)) = comment.split_once("*/") else {
                return invalid("a comment is not closed");
            };
            let Some((after, trims)) = strip_right(after) else {
                return invalid("a comment must fill its `<< >>`");
            };
            rest = after;
            trims_next = trims;
            continue;
        }
        let mut lexer = Lexer {
            rest: action,
            tokens: Vec::new(),
        };
        trims_next = lexer.run()?;
        rest = lexer.rest;
        segments.push(Segment::Action(lexer.tokens));
    }
}

/// Removes the right delimiter, and returns whether it trims the next text.
fn strip_right(text: &str) -> Option<(&str, bool)> {
    let trimming = text
        .strip_prefix(SPACE)
        .and_then(|text| text.strip_prefix('-'))
        .and_then(|text| text.strip_prefix(RIGHT));
    trimming
        .map(|rest| (rest, true))
        .or_else(|| text.strip_prefix(RIGHT).map(|rest| (rest, false)))
}

struct Lexer<'t> {
    rest: &'t str,
    tokens: Vec<Token>,
}

impl Lexer<'_> {
    /// Reads tokens up to the right delimiter. Returns whether that trims the next text.
    fn run(&mut self) -> Result<bool> {
        let mut spaced = true;
        loop {
            if let Some((rest, trims)) = strip_right(self.rest) {
                self.rest = rest;
                return Ok(trims);
            }
            let Some(first) = self.rest.chars().next() else {
                return invalid("`<<` is not closed");
            };
            if SPACE.contains(&first) {
                self.advance(1);
                spaced = true;
                continue;
            }
            let kind = self.token(first)?;
            self.tokens.push(Token { kind, spaced });
            spaced = false;
        }
    }

    fn advance(&mut self, length: usize) {
        self.rest = self.rest.get(length..).unwrap_or_default();
    }

    fn token(&mut self, first: char) -> Result<Kind> {
        let second = self.rest.chars().nth(1);
        let simple = match (first, second) {
            (':', Some('=')) => Some((Kind::Declare, 2)),
            ('=', _) => Some((Kind::Assign, 1)),
            ('|', _) => Some((Kind::Pipe, 1)),
            (',', _) => Some((Kind::Comma, 1)),
            ('(', _) => Some((Kind::Open, 1)),
            (')', _) => Some((Kind::Close, 1)),
            ('.', next) if !next.is_some_and(is_word) => Some((Kind::Dot, 1)),
            _ => None,
        };
        if let Some((kind, length)) = simple {
            self.advance(length);
            return Ok(kind);
        }
        match first {
            '"' => self.quoted(),
            '`' => {
                let Some((text, _)) = self.rest[1..].split_once('`') else {
                    return invalid("a raw string is not closed");
                };
                let constant = Kind::Constant(Value::text(text));
                self.advance(text.len() + 2);
                Ok(constant)
            }
            '\'' => unsupported("character constants are not supported"),
            '$' => {
                self.advance(1);
                Ok(Kind::Variable(format!("${}", self.word())))
            }
            '.' if !second.is_some_and(|next| next.is_ascii_digit()) => {
                self.advance(1);
                Ok(Kind::Field(self.word()))
            }
            '.' | '+' | '-' | '0'..='9' => self.number(),
            _ if is_word(first) => Ok(Kind::Word(self.word())),
            _ => invalid(format!("unexpected `{first}`")),
        }
    }

    fn word(&mut self) -> String {
        let length = self
            .rest
            .find(|letter| !is_word(letter))
            .unwrap_or(self.rest.len());
        let word = self.rest[..length].to_owned();
        self.advance(length);
        word
    }

    fn number(&mut self) -> Result<Kind> {
        let is_part = |letter: char| {
            letter.is_ascii_alphanumeric() || matches!(letter, '.' | '_' | '+' | '-')
        };
        let length = self
            .rest
            .find(|letter| !is_part(letter))
            .unwrap_or(self.rest.len());
        let text = self.rest[..length].to_owned();
        self.advance(length);
        let is_decimal = text
            .trim_start_matches(['+', '-'])
            .bytes()
            .all(|byte| byte.is_ascii_digit());
        let has_base = text.trim_start_matches(['+', '-']).len() > 1
            && text.trim_start_matches(['+', '-']).starts_with('0');
        let constant = match (text.parse::<i64>(), text.parse::<f64>()) {
            (Ok(integer), _) if !has_base => Value::Int(integer),
            // Go takes a float without a fraction for an integer.
            (_, Ok(float)) if !is_decimal && float.is_finite() && float.fract() != 0.0 => {
                Value::Float(float)
            }
            (_, Ok(_)) => return unsupported(format!("the number `{text}` is not supported")),
            _ => return invalid(format!("invalid number `{text}`")),
        };
        Ok(Kind::Constant(constant))
    }

    fn quoted(&mut self) -> Result<Kind> {
        let mut text = String::new();
        let mut letters = self.rest.char_indices().skip(1);
        while let Some((position, letter)) = letters.next() {
            match letter {
                '"' => {
                    self.advance(position + 1);
                    return Ok(Kind::Constant(Value::Text(text)));
                }
                '\n' => break,
                '\\' => match letters.next().map(|(_, letter)| letter) {
                    Some('n') => text.push('\n'),
                    Some('t') => text.push('\t'),
                    Some('r') => text.push('\r'),
                    Some(letter @ ('\\' | '"')) => text.push(letter),
                    _ => return unsupported("an escape sequence in a string is not supported"),
                },
                _ => text.push(letter),
            }
        }
        invalid("a string is not closed")
    }
}

fn is_word(letter: char) -> bool {
    letter == '_' || letter.is_alphanumeric()
}
