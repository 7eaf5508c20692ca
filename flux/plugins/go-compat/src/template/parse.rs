//! Parses templates into nodes.

use super::lex::{Kind, Segment, Token, split};
use super::value::Value;
use super::{Result, invalid, unsupported};

/// The maximum depth of blocks and parentheses.
const MAX_DEPTH: usize = 100;

#[derive(Debug)]
pub(super) enum Node {
    Text(String),
    Action(Pipeline),
    If {
        condition: Pipeline,
        then: Vec<Node>,
        otherwise: Vec<Node>,
    },
    With {
        value: Pipeline,
        then: Vec<Node>,
        otherwise: Vec<Node>,
    },
    Range {
        items: Pipeline,
        body: Vec<Node>,
        otherwise: Vec<Node>,
    },
    Break,
    Continue,
}

/// Commands, each of which gets the result of the previous one as its last argument.
#[derive(Debug)]
pub(super) struct Pipeline {
    /// Variables that are set to the result. Only `range` has two.
    pub(super) variables: Vec<String>,
    /// Whether the variables exist already.
    pub(super) assigns: bool,
    pub(super) commands: Vec<Vec<Operand>>,
}

#[derive(Debug)]
pub(super) struct Operand {
    pub(super) term: Term,
    /// The keys that follow the term, as in `inputs.name`.
    pub(super) fields: Vec<String>,
}

#[derive(Debug)]
pub(super) enum Term {
    Constant(Value),
    Dot,
    Variable(String),
    Function(String),
    Pipeline(Box<Pipeline>),
}

pub(super) fn parse(template: &str) -> Result<Vec<Node>> {
    let mut parser = Parser {
        segments: split(template)?.into_iter(),
        depth: 0,
    };
    match parser.block()? {
        (nodes, Ending::Template) => Ok(nodes),
        (_, Ending::End) => invalid("unexpected `end`"),
        (_, Ending::Else(_)) => invalid("unexpected `else`"),
    }
}

/// What ends a block.
enum Ending {
    Template,
    End,
    /// `else`, with the tokens after it.
    Else(Tokens),
}

struct Parser {
    segments: std::vec::IntoIter<Segment>,
    depth: usize,
}

impl Parser {
    fn block(&mut self) -> Result<(Vec<Node>, Ending)> {
        let mut nodes = Vec::new();
        while let Some(segment) = self.segments.next() {
            let mut tokens = match segment {
                Segment::Text(text) => {
                    nodes.push(Node::Text(text));
                    continue;
                }
                Segment::Action(tokens) => Tokens {
                    tokens: tokens.into_iter().peekable(),
                    depth: 0,
                },
            };
            let keyword = tokens.keyword();
            nodes.push(match keyword.as_deref() {
                None => Node::Action(tokens.only_pipeline(1)?),
                Some("end") => {
                    tokens.finish()?;
                    return Ok((nodes, Ending::End));
                }
                Some("else") => return Ok((nodes, Ending::Else(tokens))),
                Some("break") => Node::Break,
                Some("continue") => Node::Continue,
                Some("range") => {
                    let items = tokens.only_pipeline(2)?;
                    let (body, otherwise) = self.branches("range")?;
                    Node::Range {
                        items,
                        body,
                        otherwise,
                    }
                }
                Some(keyword @ ("if" | "with")) => self.condition(keyword, &mut tokens)?,
                Some(keyword) => return unsupported(format!("`{keyword}` is not supported")),
            });
        }
        Ok((nodes, Ending::Template))
    }

    fn condition(&mut self, keyword: &str, tokens: &mut Tokens) -> Result<Node> {
        let value = tokens.only_pipeline(1)?;
        let (then, otherwise) = self.branches(keyword)?;
        Ok(match keyword {
            "if" => Node::If {
                condition: value,
                then,
                otherwise,
            },
            _ => Node::With {
                value,
                then,
                otherwise,
            },
        })
    }

    /// Parses up to the `end` of a block, and returns what comes before and after `else`.
    fn branches(&mut self, keyword: &str) -> Result<(Vec<Node>, Vec<Node>)> {
        self.depth += 1;
        if self.depth > MAX_DEPTH {
            return unsupported("its blocks are nested too deeply");
        }
        let (first, ending) = self.block()?;
        let otherwise = match ending {
            Ending::Template => return invalid(format!("`{keyword}` has no `end`")),
            Ending::End => Vec::new(),
            Ending::Else(mut tokens) => match tokens.keyword() {
                // `else if` and `else with` share the `end` of the first block.
                Some(next) if next == keyword && keyword != "range" => {
                    vec![self.condition(keyword, &mut tokens)?]
                }
                Some(next) => return invalid(format!("unexpected `else {next}`")),
                None => {
                    tokens.finish()?;
                    let (nodes, Ending::End) = self.block()? else {
                        return invalid("`else` has no `end`");
                    };
                    nodes
                }
            },
        };
        self.depth -= 1;
        Ok((first, otherwise))
    }
}

/// The tokens of an action.
struct Tokens {
    tokens: std::iter::Peekable<std::vec::IntoIter<Token>>,
    depth: usize,
}

impl Tokens {
    /// Removes and returns the keyword that the action starts with.
    fn keyword(&mut self) -> Option<String> {
        const KEYWORDS: [&str; 10] = [
            "if", "else", "end", "range", "with", "break", "continue", "define", "template",
            "block",
        ];
        let is_keyword = |token: &Token| matches!(&token.kind, Kind::Word(word) if KEYWORDS.contains(&word.as_str()));
        match self.tokens.next_if(is_keyword)?.kind {
            Kind::Word(word) => Some(word),
            _ => None,
        }
    }

    fn next_if(&mut self, kind: &Kind) -> bool {
        self.tokens.next_if(|token| token.kind == *kind).is_some()
    }

    fn finish(&mut self) -> Result<()> {
        if self.tokens.peek().is_some() {
            invalid("unexpected text before `>>`")
        } else {
            Ok(())
        }
    }

    /// Parses a pipeline that fills the rest of the action, and that sets at most `max_variables`
    /// variables.
    fn only_pipeline(&mut self, max_variables: usize) -> Result<Pipeline> {
        let mut variables = Vec::new();
        let mut after = self.tokens.clone();
        while let Some(Kind::Variable(name)) = after.next().map(|token| token.kind) {
            variables.push(name);
            match after.next().map(|token| token.kind) {
                Some(Kind::Comma) if variables.len() < max_variables => {}
                Some(kind @ (Kind::Declare | Kind::Assign)) => {
                    self.tokens = after;
                    let pipeline = Pipeline {
                        variables,
                        assigns: kind == Kind::Assign,
                        ..self.pipeline()?
                    };
                    return self.finish().map(|()| pipeline);
                }
                _ => break,
            }
        }
        let pipeline = self.pipeline()?;
        self.finish().map(|()| pipeline)
    }

    fn pipeline(&mut self) -> Result<Pipeline> {
        let mut commands: Vec<Vec<Operand>> = Vec::new();
        loop {
            let mut operands = Vec::new();
            while let Some(operand) = self.operand()? {
                operands.push(operand);
            }
            match operands.first() {
                None => return invalid("a command is missing"),
                Some(Operand {
                    term: Term::Constant(_) | Term::Dot,
                    fields,
                }) if !commands.is_empty() && fields.is_empty() => {
                    return invalid("only a function can follow `|`");
                }
                Some(_) => commands.push(operands),
            }
            if !self.next_if(&Kind::Pipe) {
                return Ok(Pipeline {
                    variables: Vec::new(),
                    assigns: false,
                    commands,
                });
            }
        }
    }

    fn operand(&mut self) -> Result<Option<Operand>> {
        let is_end = |token: &Token| matches!(token.kind, Kind::Pipe | Kind::Close);
        let Some(token) = self.tokens.next_if(|token| !is_end(token)) else {
            return Ok(None);
        };
        let mut fields = Vec::new();
        let term = match token.kind {
            Kind::Constant(value) => Term::Constant(value),
            Kind::Dot => Term::Dot,
            Kind::Variable(name) => Term::Variable(name),
            Kind::Field(name) => {
                fields.push(name);
                Term::Dot
            }
            Kind::Word(word) => match word.as_str() {
                "true" => Term::Constant(Value::Bool(true)),
                "false" => Term::Constant(Value::Bool(false)),
                "nil" => Term::Constant(Value::Nil),
                _ => Term::Function(word),
            },
            Kind::Open => {
                self.depth += 1;
                if self.depth > MAX_DEPTH {
                    return unsupported("its parentheses are nested too deeply");
                }
                let pipeline = self.pipeline()?;
                if !self.next_if(&Kind::Close) {
                    return invalid("`)` is missing");
                }
                self.depth -= 1;
                Term::Pipeline(Box::new(pipeline))
            }
            _ => return invalid("unexpected `=`, `:=` or `,`"),
        };
        while let Some(token) = self
            .tokens
            .next_if(|token| !token.spaced && matches!(token.kind, Kind::Field(_)))
        {
            if let Kind::Field(name) = token.kind {
                fields.push(name);
            }
        }
        if matches!(term, Term::Constant(_)) && !fields.is_empty() {
            return invalid("a constant has no keys");
        }
        // Go requires white space between operands.
        if self
            .tokens
            .peek()
            .is_some_and(|next| !next.spaced && !is_end(next))
        {
            return invalid("white space is missing between two arguments");
        }
        Ok(Some(Operand { term, fields }))
    }
}
