//! The provider has one address. Terraform only takes literals, so each module repeats it.

use crate::checkout::{files, read};

fn address() -> String {
    read("provider/package/address").trim().to_owned()
}

/// Returns the address as the tool with this default registry writes it.
pub(crate) fn full_address(registry: &str) -> String {
    match address().matches('/').count() {
        1 => format!("{registry}/{}", address()),
        _ => address(),
    }
}

/// With any other address, `terraform init` downloads someone else's program.
#[test]
fn every_configuration_and_page_has_the_address() {
    let source = regex_lite::Regex::new(r#"source\s*=\s*\\?"([\w./-]+/inferadb)\\?""#).unwrap();
    let mut count = 0;
    for file in files() {
        let text = read(&file);
        let lines = text.lines().filter(|line| line.contains("/inferadb"));
        for captures in lines.filter_map(|line| source.captures(line)) {
            assert_eq!(captures[1], address(), "{file}");
            count += 1;
        }
    }
    assert!(count > 0);
}
