//! Splits an XML document, for what serde cannot do: check the name of the root, and keep elements
//! exactly as they are.

use quick_xml::Reader;
use quick_xml::events::Event;

use crate::failure::Cause;

/// Returns the name of the root, and its children with this name, including their tags.
pub(crate) fn split<'a>(document: &'a str, child: &str) -> Result<(String, Vec<&'a str>), Cause> {
    let document = document.trim_start_matches('\u{feff}');
    let mut reader = Reader::from_str(document);
    reader.config_mut().expand_empty_elements = true;
    let mut root = None;
    let mut children = Vec::new();
    loop {
        let from = usize::try_from(reader.buffer_position())?;
        match reader.read_event()? {
            Event::Start(start) if root.is_none() => root = Some(start.name().as_ref().to_owned()),
            Event::Start(start) => {
                reader.read_to_end(start.name())?;
                if start.name().as_ref() == child {
                    let to = usize::try_from(reader.buffer_position())?;
                    children.push(document.get(from..to).ok_or("invalid position")?);
                }
            }
            Event::End(_) => return Ok((root.ok_or("the document has no root")?, children)),
            Event::Eof => return Err("the document is incomplete".into()),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_children_as_they_are() {
        let rule = "<Rule><New a=\"b\"/> ü &amp; </Rule>";
        let document = format!("<?xml version=\"1.0\"?>\n<A>\n {rule}<B><Rule/></B>{rule}</A>");
        assert_eq!(
            split(&document, "Rule").unwrap(),
            ("A".to_owned(), vec![rule; 2])
        );
        assert_eq!(split("<A/>", "Rule").unwrap(), ("A".to_owned(), vec![]));
    }

    #[test]
    fn a_broken_document_is_an_error() {
        for document in ["", "text", "<A><Rule></Rule>", "<A><Rule></A>"] {
            assert!(split(document, "Rule").is_err(), "{document}");
        }
    }
}
