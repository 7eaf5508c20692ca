//! Finds the program behind a shim of [mise](https://mise.jdx.dev/dev-tools/shims.html), which is a
//! link to mise itself. Only the real program can be confined.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use super::run::output;
use super::search::search_path;

/// The variables by which shells and version managers find programs. None has a token.
const VARIABLES: [&str; 14] = [
    "AQUA_GLOBAL_CONFIG",
    "AQUA_ROOT_DIR",
    "ASDF_DATA_DIR",
    "ASDF_DIR",
    "HOME",
    "MISE_CACHE_DIR",
    "MISE_CONFIG_DIR",
    "MISE_DATA_DIR",
    "MISE_GLOBAL_CONFIG_FILE",
    "MISE_INSTALLS_DIR",
    "XDG_CACHE_HOME",
    "XDG_CONFIG_HOME",
    "XDG_DATA_HOME",
    "XDG_STATE_HOME",
];

/// Lets a wrapper or a version manager find the user's programs. It starts in the root folder,
/// because a version manager would read the repository's settings, which can name any program.
pub fn use_shell_environment(command: &mut Command) -> &mut Command {
    let value = |name| Some((name, std::env::var_os(name)?));
    let path: OsString = std::env::join_paths(search_path()).unwrap_or_default();
    command
        .current_dir(std::path::MAIN_SEPARATOR_STR)
        .envs(VARIABLES.into_iter().filter_map(value))
        .env("PATH", path)
}

/// Returns the program behind a shim: the user's global version, or else the newest installed one.
/// Returns nothing for other programs.
pub fn behind_shim(path: &Path) -> Option<PathBuf> {
    let mise = path.canonicalize().ok()?;
    if mise.file_stem()? != "mise" {
        return None;
    }
    let name = path.file_name()?.to_str()?;
    let ask = |arguments: &[&str]| {
        let mut command = Command::new(&mise);
        use_shell_environment(command.env_clear())
            .env("MISE_OFFLINE", "1")
            .args(arguments);
        String::from_utf8(output(&mut command, None).ok()?).ok()
    };
    let global = ask(&["which", name]).map(|path| PathBuf::from(path.trim_end()));
    global.filter(|path| path.is_file()).or_else(|| {
        let tools: Value = serde_json::from_str(&ask(&["ls", "--installed", "--json"])?).ok()?;
        // Each tool lists its versions in ascending order.
        let versions = tools.as_object()?.values().filter_map(Value::as_array);
        versions
            .flat_map(|versions| versions.iter().rev())
            .find_map(|version| find_in(Path::new(version["install_path"].as_str()?), name))
    })
}

/// Archives have their program at the top, or in a folder such as `bin` or `linux-amd64`.
fn find_in(installation: &Path, name: &str) -> Option<PathBuf> {
    let subfolders = std::fs::read_dir(installation).ok()?.flatten();
    std::iter::once(installation.to_owned())
        .chain(subfolders.map(|entry| entry.path()))
        .map(|folder| folder.join(name))
        .find(|path| path.is_file())
}
