//! Writes the repositories of a new format, with the plugin of that format's commit.

use std::process::Command;

use serde_json::json;
use test_support::stored::Freezing;

use super::checkout::{DEV, INFERADB, PRODUCTION, TRIAL, VALIDATE, folder_of, script};
use super::description::Description;
use super::{archive, terraform};
use crate::environments::user::User;
use crate::repo::Ran;

#[test]
#[ignore = "needs freeze, kustomize, charts, schemas"]
fn repositories() {
    let freezing = Freezing::from_environment();
    for repository in [PRODUCTION, INFERADB, TRIAL, DEV] {
        freeze(&freezing, repository);
    }
}

fn freeze(freezing: &Freezing, repository: &str) {
    let plugin = freezing.programs.join("flux-inferadb");
    let user = User::new();
    // It gives another program the environment and the arguments of today's plugin, with the
    // frozen commit as the product.
    let succeeds = |program: &std::path::Path, today: &Command| {
        let variables = today.get_envs();
        let product = format!("url.ssh://host{}.insteadOf", freezing.checkout.display());
        let mut command = Command::new(program);
        command
            .args(today.get_args())
            .current_dir(user.repo.path())
            .envs(variables.filter_map(|(name, value)| Some((name, value?))))
            .env("GIT_CONFIG_KEY_0", product);
        let ran = Ran::new(&command.output().unwrap());
        assert_eq!(ran.code, 0, "{repository}: {}{}", ran.out, ran.err);
        ran.out
    };

    let version = succeeds(&plugin, &user.command("--version"));
    let mut release = user.release();
    release["version"] = json!(version.split_whitespace().nth(1).unwrap());
    release["commit"] = json!(freezing.format.commit);
    let mut write = user.command(repository);
    write
        .env("PLUGIN", &plugin)
        .env("RELEASE", release.to_string());
    succeeds(&script("write.sh"), &write);
    // So each finding of a later plugin is new.
    succeeds(&plugin, &user.validation(VALIDATE));

    let folder = folder_of(&freezing.format, repository);
    let mut files = user.files();
    // No program reads the schema, which is larger than all other files.
    files.retain(|path, _| !path.ends_with(".schema.json"));
    archive::write(&folder.join("files.txt"), &files);
    let addresses = terraform::addresses(&files, &freezing.checkout);
    archive::write(&folder.join("addresses.txt"), &addresses);
    let build = user.command("build --output json --releases never");
    Description::of_build(&succeeds(&plugin, &build)).write(&folder);
}
