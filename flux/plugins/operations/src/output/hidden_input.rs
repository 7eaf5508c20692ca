//! Reads a secret from the terminal, without showing it.
//!
//! A terminal's own line editing ends at the first line break and cuts long lines, which would store
//! a part of a pasted key. So this module reads the keys itself, and asks the terminal to mark what
//! is pasted ("bracketed paste").

use std::fs::File;
use std::io::{self, IsTerminal as _, Write};
use std::os::fd::AsFd as _;

use inferadb_terminal::error::{Error, Result};
use rustix::termios::{
    InputModes, LocalModes, OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcsetattr,
};
use zeroize::Zeroizing;

use super::secret::Secret;

const MARK_PASTES: &str = "\x1b[?2004h";
const STOP_MARKING_PASTES: &str = "\x1b[?2004l";
const PASTE_START: &[u8] = b"\x1b[200~";
const PASTE_END: &[u8] = b"\x1b[201~";
const CTRL_C: u8 = 3;
const CTRL_D: u8 = 4;
const CTRL_H: u8 = 8;
const CTRL_U: u8 = 21;
const BACKSPACE: u8 = 127;
/// Input that follows Enter within this many tenths of a second belongs to the same paste.
const PASTE_PAUSE: u8 = 2;

/// Asks a question, and returns the whole answer.
pub(super) fn read(question: &str) -> Result<Option<Secret>> {
    let failed = |error: io::Error| Error::new(format!("cannot read the answer: {error}"));
    let mut terminal = Terminal::hide_input(question).map_err(failed)?;
    let mut answer = Answer::default();
    loop {
        match terminal.next_byte().map_err(failed)? {
            None | Some(CTRL_C) => return Err(Error::new("cancelled")),
            Some(byte) if answer.ends_with(byte) => break,
            Some(_) => {}
        }
    }
    let has_more = terminal.discard_rest().map_err(failed)?;
    answer.into_secret(has_more)
}

/// The terminal, until it gets its settings back.
struct Terminal {
    /// Standard input without its buffer, which would keep the secret.
    input: File,
    screen: Box<dyn Write>,
    settings: Termios,
}

impl Terminal {
    fn hide_input(question: &str) -> io::Result<Self> {
        let input = File::from(io::stdin().as_fd().try_clone_to_owned()?);
        // Standard error can go to a log.
        let screen: Box<dyn Write> = if io::stderr().is_terminal() {
            Box::new(io::stderr())
        } else {
            Box::new(File::options().write(true).open("/dev/tty")?)
        };
        let mut terminal = Self {
            settings: tcgetattr(&input)?,
            input,
            screen,
        };
        terminal.wait_for_keys(None, OptionalActions::Flush)?;
        let prompt = format!("{MARK_PASTES}{question}: ");
        terminal.screen.write_all(prompt.as_bytes())?;
        Ok(terminal)
    }

    /// Makes a read wait for a key, or only for some tenths of a second.
    fn wait_for_keys(&self, tenths: Option<u8>, when: OptionalActions) -> io::Result<()> {
        let mut hidden = self.settings.clone();
        // As a signal, Ctrl-C would end the process while the terminal shows no input.
        hidden.local_modes -=
            LocalModes::ECHO | LocalModes::ICANON | LocalModes::ISIG | LocalModes::IEXTEN;
        hidden.input_modes -= InputModes::ICRNL;
        hidden.special_codes[SpecialCodeIndex::VMIN] = u8::from(tenths.is_none());
        hidden.special_codes[SpecialCodeIndex::VTIME] = tenths.unwrap_or_default();
        Ok(tcsetattr(&self.input, when, &hidden)?)
    }

    fn next_byte(&mut self) -> io::Result<Option<u8>> {
        let mut byte = [0];
        match io::Read::read_exact(&mut self.input, &mut byte) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
            result => result.map(|()| Some(byte[0])),
        }
    }

    /// Returns whether text follows Enter. The shell would run that text as commands.
    fn discard_rest(&mut self) -> io::Result<bool> {
        self.wait_for_keys(Some(PASTE_PAUSE), OptionalActions::Now)?;
        let mut has_text = false;
        while let Some(byte) = self.next_byte()? {
            has_text |= !byte.is_ascii_control();
        }
        Ok(has_text)
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = tcsetattr(&self.input, OptionalActions::Flush, &self.settings);
        let _ = writeln!(self.screen, "{STOP_MARKING_PASTES}");
    }
}

/// What has been typed and pasted.
struct Answer {
    bytes: Zeroizing<Vec<u8>>,
    is_pasting: bool,
}

impl Default for Answer {
    fn default() -> Self {
        Self {
            // A buffer that grows leaves copies behind.
            bytes: Zeroizing::new(Vec::with_capacity(64 << 10)),
            is_pasting: false,
        }
    }
}

impl Answer {
    /// Takes a byte of input, and returns whether it ends the answer.
    fn ends_with(&mut self, byte: u8) -> bool {
        match byte {
            _ if self.is_pasting => self.bytes.push(byte),
            b'\r' | b'\n' | CTRL_D => return true,
            CTRL_U => self.bytes.clear(),
            // The later bytes of a character start with the bits 10.
            BACKSPACE | CTRL_H => while self.bytes.pop().is_some_and(|last| last >> 6 == 0b10) {},
            _ => self.bytes.push(byte),
        }
        let mark = if self.is_pasting {
            PASTE_END
        } else {
            PASTE_START
        };
        if let Some(length) = self.bytes.strip_suffix(mark).map(<[u8]>::len) {
            self.bytes.truncate(length);
            self.is_pasting = !self.is_pasting;
        }
        false
    }

    fn into_secret(self, has_more: bool) -> Result<Option<Secret>> {
        let refuse = |why: &str| {
            Err(Error::new(format!("the answer {why}")).next(
                "The value was not stored. Enter it again. If it is right, pass it through a pipe \
                 to `secrets set`, or in an environment variable to other commands.",
            ))
        };
        let Ok(text) = user_files::decode(&self.bytes).map(Zeroizing::new) else {
            return refuse("is not UTF-8");
        };
        // Terminals send a line break as a carriage return.
        let text = Zeroizing::new(text.replace("\r\n", "\n"));
        let Some(secret) = Secret::from_input(&Zeroizing::new(text.replace('\r', "\n")))? else {
            return if has_more {
                refuse("starts with an empty line")
            } else {
                Ok(None)
            };
        };
        let value = secret.expose();
        let is_cut_key = value.starts_with("-----BEGIN") && !value.contains("-----END");
        if has_more || is_cut_key {
            refuse("has several lines, but this terminal does not mark them as one paste")
        } else if value.contains(|letter: char| letter.is_control() && !"\n\t".contains(letter)) {
            refuse("has a control character, such as that of an arrow key")
        } else if value.trim() != value.trim_end_matches('\n') {
            refuse("starts or ends with a space")
        } else {
            Ok(Some(secret))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(keys: &str) -> Result<Option<String>> {
        let mut answer = Answer::default();
        let mut keys = keys.bytes();
        assert!(keys.any(|byte| answer.ends_with(byte)));
        let secret = answer.into_secret(keys.next().is_some())?;
        Ok(secret.map(|secret| secret.expose().to_owned()))
    }

    #[test]
    fn returns_what_was_meant() {
        for (keys, value) in [
            ("a b\r", "a b"),
            ("wrong\x15aä\x7fö\r", "aö"),
            ("\x1b[200~token\r\x1b[201~\r", "token"),
            ("\x1b[200~a\r\nb\rc\r\x1b[201~\r", "a\nb\nc\n"),
        ] {
            assert_eq!(answer(keys).unwrap().unwrap(), value);
        }
        assert_eq!(answer("\r"), Ok(None));
    }

    #[test]
    fn refuses_what_may_be_cut_or_unintended() {
        for keys in [
            "a\rb\r",
            "\ra",
            "-----BEGIN KEY-----\r",
            "ab\x1b[Dc\r",
            "a \r",
            " \r",
        ] {
            assert!(answer(keys).is_err(), "{keys:?}");
        }
    }
}
