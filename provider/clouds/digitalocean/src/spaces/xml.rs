//! Reads the XML of S3's responses.

use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::Event;

/// A document, or the content of an element.
#[derive(Default)]
pub(crate) struct Xml(pub(crate) String);

impl Xml {
    pub(crate) fn new(bytes: &[u8]) -> Self {
        Self(String::from_utf8_lossy(bytes).into_owned())
    }

    /// Returns the content of the elements with this name, at any depth.
    pub(crate) fn all(&self, name: &str) -> Vec<Self> {
        let mut reader = Reader::from_str(&self.0);
        let mut elements = Vec::new();
        loop {
            match reader.read_event() {
                Ok(Event::Start(start)) if start.name().as_ref() == name => {
                    elements.extend(
                        reader
                            .read_text(start.name())
                            .map(|content| Self(content.into_inner().into_owned())),
                    );
                }
                Ok(Event::Eof) | Err(_) => return elements,
                Ok(_) => {}
            }
        }
    }

    /// Returns the text of the first element with this name. Empty if there is none.
    pub(crate) fn text(&self, name: &str) -> String {
        self.all(name)
            .first()
            .and_then(|content| unescape(&content.0).ok())
            .unwrap_or_default()
            .into_owned()
    }
}
