//! Checks the CEL expressions that select disks, volumes and links.
//!
//! Finds unknown variables and fields, and unbalanced brackets and quotes. Does not check types.
//! Source: `celenv` and the messages `DiskSpec` and `DiscoveredVolumeSpec` of Talos.

use crate::value::ConfigValue;

/// Names that every expression can use: keywords, types and units.
const BUILT_IN: &str = "true false null in bool bytes double int list map null_type string type \
                        uint KiB MiB GiB TiB PiB EiB kB MB GB TB PB EB";

const DISK_FIELDS: &str = "bus_path cdrom dev_path firmware_version io_size modalias model \
                           pretty_size readonly rotational secondary_disks sector_size serial \
                           size sub_system symlinks transport uuid wwid";

const VOLUME_FIELDS: &str = "block_size dev_path device_path filesystem_block_size io_size label \
                             name offset parent parent_dev_path partition_index partition_label \
                             partition_type partition_uuid pretty_size probed_size sector_size \
                             size type uuid";

pub(super) fn disk_selector(value: &ConfigValue) -> Result<(), String> {
    check(value, &["disk", "system_disk"])
}

pub(super) fn volume_selector(value: &ConfigValue) -> Result<(), String> {
    check(value, &["volume", "disk"])
}

/// Checks the selector for the members of a RAID array or a volume group.
pub(super) fn member_selector(value: &ConfigValue) -> Result<(), String> {
    check(value, &["volume", "volume_id", "disk", "system_disk"])
}

pub(super) fn link_selector(value: &ConfigValue) -> Result<(), String> {
    check(value, &["link"])
}

fn check(value: &ConfigValue, variables: &[&str]) -> Result<(), String> {
    let expression = value.as_text().unwrap_or_default();
    // Raw strings, strings of several lines and comments would need a real parser.
    let markers = ["\\", "\"\"\"", "'''", "//"];
    if markers.iter().any(|marker| expression.contains(marker)) {
        return Ok(());
    }
    let code = without_strings(expression).ok_or("a string in the expression is not closed")?;
    if code.matches(['(', '[']).count() != code.matches([')', ']']).count() {
        return Err("the brackets in the expression do not match".to_owned());
    }
    let is_in = |words: &str, word: &str| words.split(' ').any(|it| it == word);
    for term in code.split(|c: char| !c.is_ascii_alphanumeric() && !"_.".contains(c)) {
        let mut names = term.split('.');
        let variable = names.next().unwrap_or_default();
        if variable.starts_with(|c: char| c.is_ascii_digit()) && !is_number(variable) {
            return Err(
                "the expression has an invalid number. Write sizes like `100u * GB`.".to_owned(),
            );
        }
        let is_function = code.contains(&format!("{variable}("));
        // As `link` in `disk.symlinks.exists(link,link=="")`.
        let is_parameter = code.contains(&format!("({variable},"));
        if !variable.starts_with(|c: char| c.is_ascii_alphabetic())
            || is_function
            || is_parameter
            || is_in(BUILT_IN, variable)
        {
            continue;
        }
        if !variables.contains(&variable) {
            return Err(format!(
                "the expression has an unknown variable. Use `{}`, and put strings in quotes.",
                variables.join("`, `")
            ));
        }
        let fields = match variable {
            "disk" => DISK_FIELDS,
            "volume" => VOLUME_FIELDS,
            _ => continue,
        };
        if names.next().is_some_and(|field| !is_in(fields, field)) {
            return Err(format!(
                "`{variable}` only has the fields `{}`",
                fields.replace(' ', "`, `")
            ));
        }
    }
    Ok(())
}

/// Returns whether this can be the part of a number before a dot or the sign of an exponent.
fn is_number(text: &str) -> bool {
    let digits = text.trim_end_matches(['u', 'U', 'e', 'E']);
    text.starts_with("0x") || digits.parse::<f64>().is_ok()
}

/// Replaces each string with a number, and keeps spaces only between words.
fn without_strings(expression: &str) -> Option<String> {
    let mut code = String::new();
    let mut rest = expression;
    while let Some(start) = rest.find(['"', '\'']) {
        let (before, string) = rest.split_at(start);
        let (quote, content) = string.split_at(1);
        // A string can have a prefix, as in `b"bytes"`.
        code.push_str(before.trim_end_matches(['b', 'B', 'r', 'R']));
        code.push_str(" 0 ");
        rest = content.split_once(quote)?.1;
    }
    code.push_str(rest);
    let code = code.split_whitespace().collect::<Vec<_>>().join(" ");
    let spaced = [
        (" (", "("),
        ("( ", "("),
        (" ,", ","),
        (" .", "."),
        (". ", "."),
    ];
    Some(
        spaced
            .iter()
            .fold(code, |code, (from, to)| code.replace(from, to)),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_valid_expressions() {
        for expression in [
            "!system_disk",
            "disk.transport == 'nvme' && disk.size > 100u * GiB",
            r#"glob("Samsung (*", disk.model) || disk . model.startsWith ("it's")"#,
            "disk.symlinks.exists( path , path.endsWith('-1'))",
            "'/dev/disk/by-id/a' in disk.symlinks",
            r"disk.model.matches(r'\d+')",
        ] {
            let result = disk_selector(&ConfigValue::text(expression));
            assert_eq!(result, Ok(()), "{expression}");
        }
    }

    #[test]
    fn rejects_invalid_expressions() {
        for expression in [
            "disk.kind == 'ssd'",
            "disk.transport == nvme",
            "disk.size > 100u * Gb",
            "disk.size > 100GB",
            "volume.name == 'xfs'",
            "disk.model == 'a",
            "(disk.rotational",
        ] {
            let result = disk_selector(&ConfigValue::text(expression));
            assert!(result.is_err(), "{expression}");
        }
    }
}
