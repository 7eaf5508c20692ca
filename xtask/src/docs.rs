//! Generates the provider's pages from its schema, `provider/resources/templates` and `examples/`.

use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use toolbox::run_quietly;
use xshell::{Shell, cmd};

use crate::cargo::Build;
use crate::workspace::{built, files, provider_address};

/// What [`run`] needs on `PATH`.
pub(crate) const TOOLS: &[&str] = &["terraform-query", "tfplugindocs"];

/// What tfplugindocs generates in `docs`. It would delete the guides, so it writes into
/// [`SCRATCH`].
pub(crate) const GENERATED: [&str; 6] = [
    "index.md",
    "resources",
    "data-sources",
    "ephemeral-resources",
    "functions",
    "list-resources",
];
const SCRATCH: &str = ".build/docs";

/// Writes the pages of the built provider, or only compares them. Fails if an example is invalid.
pub(crate) fn run(sh: &Shell, check: bool) -> Result<()> {
    let generated = generate(sh)?;
    let committed = read_pages(sh, Path::new("docs"))?;
    for path in generated.keys().chain(committed.keys()) {
        let file = Path::new("docs").join(path);
        match generated.get(path) {
            page if page == committed.get(path) => {}
            _ if check => bail!("{} is out of date. Run `make docs`.", file.display()),
            Some(page) => sh.write_file(file, page)?,
            None => sh.remove_path(file)?,
        }
    }
    tfplugindocs(sh, &["validate"])?;

    // The examples refer to each other, so validate them as one configuration.
    let examples = files(
        sh,
        &[
            "examples/provider/provider.tf",
            "examples/*resources/*.tf",
            "examples/data-sources/*.tf",
            "examples/functions/*.tf",
        ],
    )?;
    for example in examples {
        sh.write_file(
            format!("{SCRATCH}/examples/{}", example.replace('/', "-")),
            sh.read_file(&example)?,
        )?;
    }
    terraform(sh, "examples", &["validate", "-no-color"]).map(drop)
}

/// Returns the pages by their paths in `docs`.
fn generate(sh: &Shell) -> Result<BTreeMap<PathBuf, String>> {
    // Every build has the same schema.
    Build::WithoutSdks.compile(sh, &["--bin=terraform-provider-inferadb"])?;
    sh.remove_path(SCRATCH)?;
    let provider = sh.create_dir(format!("{SCRATCH}/provider"))?;
    symlink(
        built(sh, "terraform-provider-inferadb"),
        provider.join("terraform-provider-inferadb"),
    )?;
    // tfplugindocs only finds providers in the namespace `hashicorp`, so override that name too.
    let overrides = ["hashicorp/inferadb", &provider_address(sh)?]
        .map(|address| format!("\"{address}\" = \"{}\"\n", provider.display()))
        .concat();
    let settings = format!(
        "disable_checkpoint = true\nprovider_installation {{\ndev_overrides {{\n{overrides}}}\n\
         }}\n"
    );
    sh.write_file(format!("{SCRATCH}/cli.tfrc"), settings)?;
    sh.write_file(
        format!("{SCRATCH}/configuration/main.tf"),
        "provider \"inferadb\" {}\n",
    )?;
    sh.write_file(
        format!("{SCRATCH}/schema.json"),
        terraform(sh, "configuration", &["providers", "schema", "-json"])?,
    )?;

    let folder = format!("{SCRATCH}/pages");
    tfplugindocs(
        sh,
        &[
            "generate",
            "--rendered-provider-name",
            "InferaDB",
            "--website-source-dir=provider/resources/templates",
            "--rendered-website-dir",
            &folder,
        ],
    )?;
    read_pages(sh, Path::new(&folder))
}

fn read_pages(sh: &Shell, folder: &Path) -> Result<BTreeMap<PathBuf, String>> {
    let folder = sh.current_dir().join(folder);
    let mut pages = BTreeMap::new();
    for path in GENERATED.map(|path| folder.join(path)) {
        for page in if path.is_dir() {
            sh.read_dir(&path)?
        } else {
            vec![path]
        } {
            pages.insert(page.strip_prefix(&folder)?.to_owned(), sh.read_file(&page)?);
        }
    }
    Ok(pages)
}

/// Older versions of Terraform do not print the schemas of list resources.
fn terraform(sh: &Shell, folder: &str, arguments: &[&str]) -> Result<String> {
    let settings = sh.current_dir().join(SCRATCH).join("cli.tfrc");
    let command = cmd!(
        sh,
        "terraform-query -chdir={SCRATCH}/{folder} {arguments...}"
    )
    .env("TF_CLI_CONFIG_FILE", settings);
    run_quietly(command.env_remove("TF_WORKSPACE").env_remove("TF_CLI_ARGS"))
}

/// With the schema in a file, tfplugindocs neither builds the provider nor downloads Terraform.
fn tfplugindocs(sh: &Shell, arguments: &[&str]) -> Result<()> {
    let options = [
        "--provider-name=terraform-provider-inferadb".to_owned(),
        format!("--providers-schema={SCRATCH}/schema.json"),
    ];
    run_quietly(cmd!(sh, "tfplugindocs {arguments...} {options...}")).map(drop)
}
