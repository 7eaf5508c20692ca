//! The environment variables that the users' pages name, and that the programs or the installer
//! know. A variable that only the pages still have therefore counts as removed.

use std::collections::BTreeSet;

use crate::lines::Lines;
use crate::release::Release;

const NAME: &str = "(INFERADB|FLUX|AWS|DIGITALOCEAN|DOCKER|GOOGLE|SPACES|TF)(_[A-Z0-9]+)+";

pub(crate) fn add(release: &Release, lines: &mut Lines) {
    let names_in = |files: &str| -> BTreeSet<String> {
        let script = format!("cd \"$CHECKOUT\"; grep -rhowE '{NAME}' {files}");
        release.output(&script).lines().map(str::to_owned).collect()
    };
    let documented = names_in("--include='*.md' --exclude-dir=develop docs README.md");
    let known = names_in(
        "--include='*.rs' --include='*.sh' --exclude-dir=tests libraries provider flux/plugins scripts",
    );
    for name in documented.intersection(&known) {
        lines.add(&format!("variable {name}"), None);
    }
}
