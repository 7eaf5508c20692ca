//! The provider's pages, as the registries get them.

use anyhow::Result;
use xshell::{Shell, cmd};

use super::names::{TAG, VERSION};
use crate::docs::GENERATED;
use crate::links::{self, Target};

const INDEX: &str = "docs/index.md";

/// Stores a Git tree with the license and the provider's pages of `HEAD`, and returns its ID.
pub(super) fn write_tree(shell: &Shell, address: &str) -> Result<String> {
    let folder = shell.create_temp_dir()?;
    let _index = shell.push_env("GIT_INDEX_FILE", folder.path().join("index"));
    let generated = GENERATED.map(|path| format!("docs/{path}"));
    let listed = cmd!(
        shell,
        "git ls-tree -r -z --name-only HEAD LICENSE docs/guides {generated...}"
    )
    .read()?;
    let files: Vec<_> = listed.split_terminator('\0').collect();
    for &file in &files {
        // `read` would remove the last line break.
        let text = String::from_utf8(cmd!(shell, "git show HEAD:{file}").output()?.stdout)?;
        let text = links::rewrite(&text, |link| {
            link_in_registry(file, &Target::of(file, link)?, &files, address)
        });
        let blob = cmd!(shell, "git hash-object -w --stdin")
            .stdin(text)
            .read()?;
        cmd!(
            shell,
            "git update-index --add --cacheinfo 100644,{blob},{file}"
        )
        .quiet()
        .run()?;
    }
    Ok(cmd!(shell, "git write-tree").read()?)
}

/// Keeps readers at the version that they are reading. Returns `None` if the link already does.
fn link_in_registry(
    page: &str,
    target: &Target<'_>,
    published: &[&str],
    address: &str,
) -> Option<String> {
    if !published.contains(&target.path.as_str()) {
        return Some(target.url(TAG));
    }
    // The registry serves the index at `docs` and the other pages below it, so relative links from
    // and to the index do not work there.
    if page != INDEX && target.path != INDEX {
        return None;
    }
    let path = target.path.trim_end_matches(".md");
    Some(format!(
        "https://registry.terraform.io/providers/{address}/{VERSION}/{}{}",
        path.trim_end_matches("/index"),
        target.fragment
    ))
}
