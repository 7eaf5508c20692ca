//! A folder in which Terraform or OpenTofu runs the provider `edge`.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value as Json;
use tempfile::TempDir;

/// A CLI, by its name in tools.yaml, and the folder with the provider's program.
#[derive(Clone, Copy)]
pub(crate) struct Setup<'a> {
    pub(crate) cli: &'a str,
    pub(crate) programs: &'a Path,
}

pub(crate) struct Workspace<'a> {
    cli: &'a str,
    folder: TempDir,
}

impl<'a> Workspace<'a> {
    pub(crate) fn new(setup: Setup<'a>) -> Self {
        let folder = TempDir::new().unwrap();
        let program = folder.path().join("terraform-provider-edge");
        std::os::unix::fs::symlink(setup.programs.join("edge"), program).unwrap();
        let workspace = Self {
            cli: setup.cli,
            folder,
        };
        let path = workspace.folder.path().display();
        let overrides = format!("dev_overrides {{\n \"example/edge\" = \"{path}\"\n }}");
        workspace.write(
            "dev.tfrc",
            &format!("provider_installation {{\n {overrides}\n}}\n"),
        );
        workspace.write(
            "versions.tf",
            "terraform {\n required_providers {\n edge = { source = \"example/edge\" }\n }\n}\n",
        );
        workspace
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        fs::write(self.folder.path().join(name), text).unwrap();
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    /// Writes `main.tf`, in which `;` stands for a line break.
    pub(crate) fn configure(&self, text: &str) {
        self.write("main.tf", &text.replace(';', "\n"));
    }

    pub(crate) fn command(&self, arguments: &str) -> Command {
        command(self.cli, self.folder.path(), arguments)
    }

    pub(crate) fn run(&self, arguments: &str) -> String {
        output(&mut self.command(arguments), true)
    }

    pub(crate) fn fail(&self, arguments: &str) -> String {
        output(&mut self.command(arguments), false)
    }

    /// Applies a configuration, and checks that the next plan is empty. Returns the state.
    pub(crate) fn converge(&self, text: &str) -> Json {
        self.configure(text);
        self.run("apply -auto-approve");
        self.run("plan -detailed-exitcode");
        serde_json::from_str(&self.read("terraform.tfstate")).unwrap()
    }
}

/// Returns a command that uses `dev.tfrc` in `folder`.
pub(crate) fn command(cli: &str, folder: &Path, arguments: &str) -> Command {
    let mut command = Command::new(test_support::program(cli));
    command
        .args(arguments.split(' '))
        .current_dir(folder)
        .env_clear()
        .env("HOME", folder)
        .env("CHECKPOINT_DISABLE", "1")
        .env("TF_CLI_ARGS", "-no-color")
        .env("TF_CLI_CONFIG_FILE", "dev.tfrc");
    command
}

/// Returns all output of a command, on one line.
pub(crate) fn output(command: &mut Command, succeeds: bool) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.success(), succeeds, "{command:?}\n{text}");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
