//! A checkout with its programs, and a repository in which they run.

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use tempfile::TempDir;
use test_support::program;

/// Creates the environment `dev` with the cluster `dev-local`, and a Terraform module that uses the
/// release's provider. Nothing is downloaded.
const SET_UP: &str = r#"
git init -q
tar -C "$CHECKOUT" --exclude flux/plugins --exclude flux/clusters -c flux terraform/prices.yaml | tar -x
flux-inferadb init dev --no-lock --image-repository ghcr.io/example
cp "$CHECKOUT/terraform/modules/region/versions.tf" .
source=$(sed -n 's/^ *source *= *//p' versions.tf)
printf 'disable_checkpoint = true\nprovider_installation {\n dev_overrides {\n  %s = "%s"\n }\n}\n' "$source" "$PROGRAMS" >.terraformrc
"#;

/// `plan_variable MODULE VARIABLE VALUE` plans one variable of a module, without the module's
/// resources and providers.
const FUNCTIONS: &str = r#"
plan_variable() {
  folder=$(mktemp -d "$HOME/module-XXXXXX")
  sed -n "/^variable \"$2\" /,/^}/p" "$CHECKOUT/terraform/modules/$1/variables.tf" >"$folder/main.tf"
  for other in $(grep -o 'var\.[a-z_]*' "$folder/main.tf" | cut -d. -f2 | sort -u | grep -vx "$2"); do
    echo "variable \"$other\" { default = null }" >>"$folder/main.tf"
  done
  terraform -chdir="$folder" plan -no-color -input=false -var "$2=$3"
}
"#;

pub(crate) struct Release {
    pub(crate) checkout: PathBuf,
    programs: PathBuf,
    /// It is the home folder too.
    repository: TempDir,
}

impl Release {
    pub(crate) fn new(checkout: &Path, programs: &Path) -> Self {
        let release = Self {
            checkout: checkout.to_owned(),
            programs: programs.to_owned(),
            repository: tempfile::tempdir().unwrap(),
        };
        release.output(SET_UP);
        release
    }

    pub(crate) fn today() -> Self {
        test_support::built("terraform-provider-inferadb");
        let plugin = test_support::built("flux-inferadb");
        Self::new(test_support::repository(), plugin.parent().unwrap())
    }

    /// Runs a script in the repository, without the user's environment. It finds the programs and
    /// Terraform on `PATH`, and the checkout in `CHECKOUT`.
    pub(crate) fn run(&self, script: &str) -> Output {
        let path = format!(
            "{}:{}:{}",
            self.programs.display(),
            program("terraform").parent().unwrap().display(),
            std::env::var("PATH").unwrap()
        );
        Command::new("sh")
            .args(["-ec", &format!("{FUNCTIONS}{script}")])
            .current_dir(self.repository.path())
            .stdin(Stdio::null())
            .env_clear()
            .env("PATH", path)
            .env("HOME", self.repository.path())
            .env("CHECKOUT", &self.checkout)
            .env("PROGRAMS", &self.programs)
            .output()
            .unwrap()
    }

    /// Returns the output of a script that must succeed.
    pub(crate) fn output(&self, script: &str) -> String {
        let output = self.run(script);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{script}: {errors}");
        String::from_utf8(output.stdout).unwrap()
    }
}
