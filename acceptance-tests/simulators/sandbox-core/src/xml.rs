//! XML documents as trees.

use quick_xml::Reader;
use quick_xml::escape::{escape, unescape};
use quick_xml::events::{BytesStart, Event};

/// An element. Its name includes the namespace prefix.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Element {
    /// Name.
    pub name: String,
    /// Names and values of the attributes.
    pub attributes: Vec<(String, String)>,
    /// Content, in document order.
    pub children: Vec<Node>,
}

/// Content of an element.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Node {
    /// A child element.
    Element(Element),
    /// Text.
    Text(String),
}

impl Element {
    /// Creates an empty element.
    pub fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..Self::default()
        }
    }

    /// Creates an element with text.
    pub fn with_text(name: &str, text: &str) -> Self {
        Self {
            children: vec![Node::Text(text.to_owned())],
            ..Self::new(name)
        }
    }

    /// Adds a child with text.
    #[must_use]
    pub fn leaf(mut self, name: &str, text: &str) -> Self {
        self.push(Self::with_text(name, text));
        self
    }

    /// Adds a child.
    #[must_use]
    pub fn node(mut self, child: Self) -> Self {
        self.push(child);
        self
    }

    /// Parses a document. Returns `None` if it is not well-formed.
    pub fn parse(document: &[u8]) -> Option<Self> {
        let text = std::str::from_utf8(document).ok()?;
        let mut reader = Reader::from_str(text);
        let mut open: Vec<Self> = Vec::new();
        let mut root = None;
        let close =
            |open: &mut Vec<Self>, element: Self, root: &mut Option<Self>| match open.last_mut() {
                Some(parent) => parent.children.push(Node::Element(element)),
                None => *root = Some(element),
            };
        loop {
            match reader.read_event().ok()? {
                Event::Start(start) => open.push(Self::from_start(&start)?),
                Event::Empty(start) => {
                    let element = Self::from_start(&start)?;
                    close(&mut open, element, &mut root);
                }
                Event::End(_) => {
                    let mut element = open.pop()?;
                    element.drop_layout();
                    close(&mut open, element, &mut root);
                }
                Event::Text(text) => {
                    if let Some(parent) = open.last_mut() {
                        parent.push_text(&text.xml10_content());
                    }
                }
                Event::CData(text) => {
                    if let Some(parent) = open.last_mut() {
                        parent.push_text(&text.xml10_content());
                    }
                }
                Event::GeneralRef(reference) => {
                    if let Some(parent) = open.last_mut() {
                        let entity = format!("&{};", reference.into_inner());
                        parent.push_text(&unescape(&entity).ok()?);
                    }
                }
                Event::Eof => return root,
                _ => {}
            }
        }
    }

    fn from_start(start: &BytesStart<'_>) -> Option<Self> {
        let mut element = Self::new(start.name().as_ref());
        for attribute in start.attributes() {
            let attribute = attribute.ok()?;
            element.attributes.push((
                attribute.key.as_ref().to_owned(),
                unescape(&attribute.value).ok()?.into_owned(),
            ));
        }
        Some(element)
    }

    fn push_text(&mut self, text: &str) {
        if let Some(Node::Text(before)) = self.children.last_mut() {
            before.push_str(text);
        } else {
            self.children.push(Node::Text(text.to_owned()));
        }
    }

    /// Removes whitespace between elements. Whitespace in an element without child elements is its
    /// text.
    fn drop_layout(&mut self) {
        if self
            .children
            .iter()
            .any(|child| matches!(child, Node::Element(_)))
        {
            self.children
                .retain(|child| !matches!(child, Node::Text(text) if text.trim().is_empty()));
        }
    }

    /// Returns the whole document.
    pub fn document(&self) -> String {
        let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n");
        self.write(&mut out);
        out
    }

    fn write(&self, out: &mut String) {
        out.push('<');
        out.push_str(&self.name);
        for (key, value) in &self.attributes {
            out.push(' ');
            out.push_str(key);
            out.push_str("=\"");
            out.push_str(&escape(value.as_str()));
            out.push('"');
        }
        if self.children.is_empty() {
            out.push_str("/>");
            return;
        }
        out.push('>');
        for child in &self.children {
            match child {
                Node::Element(element) => element.write(out),
                Node::Text(text) => out.push_str(&escape(text.as_str())),
            }
        }
        out.push_str("</");
        out.push_str(&self.name);
        out.push('>');
    }

    /// Appends a child.
    pub fn push(&mut self, child: Self) {
        self.children.push(Node::Element(child));
    }

    /// Returns the child elements.
    pub fn elements(&self) -> impl Iterator<Item = &Self> {
        self.children.iter().filter_map(|child| match child {
            Node::Element(element) => Some(element),
            Node::Text(_) => None,
        })
    }

    /// Like [`Element::elements`], for changes.
    pub fn elements_mut(&mut self) -> impl Iterator<Item = &mut Self> {
        self.children.iter_mut().filter_map(|child| match child {
            Node::Element(element) => Some(element),
            Node::Text(_) => None,
        })
    }

    /// Returns the first child with a name.
    pub fn child(&self, name: &str) -> Option<&Self> {
        self.elements().find(|child| child.name == name)
    }

    /// Like [`Element::child`], for changes.
    pub fn child_mut(&mut self, name: &str) -> Option<&mut Self> {
        self.elements_mut().find(|child| child.name == name)
    }

    /// Follows a path of names. Uses the first child with each name.
    pub fn at(&self, path: &[&str]) -> Option<&Self> {
        path.iter()
            .try_fold(self, |element, name| element.child(name))
    }

    /// Like [`Element::at`], for changes.
    pub fn at_mut(&mut self, path: &[&str]) -> Option<&mut Self> {
        path.iter()
            .try_fold(self, |element, name| element.child_mut(name))
    }

    /// Returns the text of this element, without that of its children.
    pub fn text(&self) -> &str {
        self.children
            .iter()
            .find_map(|child| match child {
                Node::Text(text) => Some(text.as_str()),
                Node::Element(_) => None,
            })
            .unwrap_or_default()
    }

    /// Returns the text of a child, or an empty string if it does not exist.
    pub fn text_of(&self, name: &str) -> &str {
        self.child(name).map_or_default(Self::text)
    }

    /// Sets the text of a child. Adds the child if it does not exist.
    pub fn set(&mut self, name: &str, text: &str) {
        let requested = Self::with_text(name, text);
        match self.child_mut(name) {
            Some(child) => *child = requested,
            None => self.push(requested),
        }
    }

    /// Removes all children with a name.
    pub fn remove(&mut self, name: &str) {
        self.children
            .retain(|child| !matches!(child, Node::Element(element) if element.name == name));
    }

    /// Keeps the child elements for which `keep` returns true.
    pub fn retain(&mut self, keep: impl Fn(&Self) -> bool) {
        self.children.retain(|child| match child {
            Node::Element(element) => keep(element),
            Node::Text(_) => true,
        });
    }

    /// Returns all descendants with a name, in document order.
    pub fn all<'a>(&'a self, name: &str) -> Vec<&'a Self> {
        let mut result = Vec::new();
        self.collect(name, &mut result);
        result
    }

    fn collect<'a>(&'a self, name: &str, result: &mut Vec<&'a Self>) {
        for element in self.elements() {
            if element.name == name {
                result.push(element);
            }
            element.collect(name, result);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_and_writes_documents() {
        let text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<A x=\"1&amp;2\"><B>a &lt; b \
                    &amp; \u{e9}</B><C/><D> </D></A>";
        let element = Element::parse(text.as_bytes()).expect("well-formed");
        assert_eq!(element.text_of("B"), "a < b & \u{e9}");
        assert_eq!(element.text_of("D"), " ");
        assert_eq!(element.document(), text);
    }

    #[test]
    fn ignores_whitespace_between_elements() {
        let element = Element::parse(b"<A>\n  <B>1</B>\n  <B>2</B>\n</A>").expect("well-formed");
        assert_eq!(element.all("B").len(), 2);
        assert_eq!(element.children.len(), 2);
    }

    #[test]
    fn rejects_malformed_documents() {
        assert_eq!(Element::parse(b"<A><B></A>"), None);
    }
}
