//! Reads as much of a command line as the hand-over needs. The line can be meant for an earlier or
//! a later release, so an unknown command or option is no error here.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Arg, Command};

/// A command line that has not been parsed.
pub struct CommandLine<'a> {
    /// The program, and the command and subcommand that it knows.
    commands: Vec<&'a Command>,
    /// The first word, such as `secrets`.
    pub(super) name: Option<String>,
    /// The value of `--repo`.
    pub(super) repository: Option<PathBuf>,
    /// The value of `--env`.
    environment_option: Option<String>,
    /// The words that can be the first argument. A word after an unknown option can also be the
    /// value of that option, so the list only ends with a word that certainly is an argument.
    first_arguments: Vec<String>,
    has_argument: bool,
    pub(super) asks_for_help: bool,
}

/// What a word that is not an option means in its place.
#[derive(Clone, Copy)]
enum Expected {
    Argument,
    ArgumentOrValue,
    Value,
    Repository,
    Environment,
}

impl<'a> CommandLine<'a> {
    /// Reads the words after the program's name.
    pub fn read(program: &'a Command, words: impl IntoIterator<Item = OsString>) -> Self {
        let mut line = Self {
            commands: vec![program],
            name: None,
            repository: None,
            environment_option: None,
            first_arguments: Vec::new(),
            has_argument: false,
            asks_for_help: false,
        };
        let mut words = words.into_iter();
        let mut expected = Expected::Argument;
        for word in words.by_ref().take_while(|word| word != "--") {
            let text = word.to_string_lossy();
            expected = if let Some(option) = text.strip_prefix("--") {
                line.add_long_option(option)
            } else if let Some(letters) = text.strip_prefix('-').filter(|rest| !rest.is_empty()) {
                line.add_short_options(letters)
            } else {
                line.add(expected, word)
            };
        }
        for word in words {
            line.add(Expected::Argument, word);
        }
        line
    }

    /// Returns the command, if this plugin has it.
    pub(super) fn command(&self) -> Option<&'a Command> {
        self.commands.iter().skip(1).copied().next_back()
    }

    /// Returns the words of which one names the environment, unless the line names none.
    pub(super) fn candidates(&self) -> &[String] {
        // The first argument of such a command is something else, such as the name of an app.
        let needs_option = self.option(|option| option.get_long() == Some("env"));
        if self.environment_option.is_some() || needs_option.is_some() {
            self.environment_option.as_slice()
        } else {
            &self.first_arguments
        }
    }

    fn option(&self, matches: impl Fn(&Arg) -> bool) -> Option<&'a Arg> {
        let commands = self.commands.iter().copied();
        let mut options = commands.flat_map(Command::get_arguments);
        options.find(|option| matches(option))
    }

    fn add_long_option(&mut self, text: &str) -> Expected {
        let (name, value) = text.split_once('=').unzip();
        let expected = match name.unwrap_or(text) {
            "repo" => Expected::Repository,
            "env" => Expected::Environment,
            "help" => {
                self.asks_for_help = true;
                Expected::Argument
            }
            _ if value.is_some() => Expected::Value,
            name => Expected::after(self.option(|option| option.get_long() == Some(name))),
        };
        value.map_or(expected, |value| self.add(expected, value.into()))
    }

    fn add_short_options(&mut self, text: &str) -> Expected {
        let mut letters = text.chars();
        while let Some(letter) = letters.next() {
            if letter == 'h' {
                self.asks_for_help = true;
                continue;
            }
            match Expected::after(self.option(|option| option.get_short() == Some(letter))) {
                Expected::Argument => {}
                // The rest of the word is the value, as in `-ojson`.
                Expected::Value if !letters.as_str().is_empty() => break,
                expected => return expected,
            }
        }
        Expected::Argument
    }

    fn add(&mut self, expected: Expected, word: OsString) -> Expected {
        let text = word.to_string_lossy().into_owned();
        match expected {
            Expected::Value => {}
            Expected::Repository => self.repository = Some(word.into()),
            Expected::Environment => self.environment_option = Some(text),
            Expected::Argument | Expected::ArgumentOrValue if self.has_argument => {}
            Expected::Argument => self.add_word(text, true),
            Expected::ArgumentOrValue => self.add_word(text, false),
        }
        Expected::Argument
    }

    fn add_word(&mut self, word: String, is_certain: bool) {
        let parent = self.commands.last().copied();
        if let Some(command) = parent.and_then(|parent| parent.find_subcommand(&word)) {
            self.commands.push(command);
            self.name.get_or_insert(word);
        } else if self.name.is_none() {
            self.name = is_certain.then_some(word);
        } else {
            // The words after an unknown command or subcommand can be further subcommands.
            self.has_argument = is_certain && parent.is_some_and(|it| !it.has_subcommands());
            self.first_arguments.push(word);
        }
    }
}

impl Expected {
    fn after(option: Option<&Arg>) -> Self {
        match option {
            None => Self::ArgumentOrValue,
            Some(option) if option.get_action().takes_values() => {
                if option.is_require_equals_set() {
                    Self::Argument
                } else {
                    Self::Value
                }
            }
            Some(_) => Self::Argument,
        }
    }
}
