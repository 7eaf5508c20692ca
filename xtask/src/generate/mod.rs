//! Generates Grafana's dashboards, the table of error budgets and k6's thresholds from
//! `observability`.

mod dashboards;
pub(crate) mod protobuf;
mod slos;
mod sources;

use anyhow::Result;
use xshell::Shell;

/// Writes all generated files.
pub(crate) fn write(sh: &Shell) -> Result<()> {
    for (path, content) in files(sh)? {
        sh.write_file(path, content)?;
    }
    Ok(())
}

/// Returns the path and the content of each file.
fn files(sh: &Shell) -> Result<Vec<(String, String)>> {
    Ok([dashboards::files(sh)?, slos::files(sh)?].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repository() -> Shell {
        let sh = Shell::new().unwrap();
        sh.change_dir(test_support::repository());
        sh
    }

    #[test]
    fn committed_files_are_up_to_date() {
        let sh = repository();
        for (path, content) in files(&sh).unwrap() {
            assert!(
                sh.read_file(&path).is_ok_and(|text| text == content),
                "{path} is out of date. Run `make docs`."
            );
        }
    }

    #[test]
    fn grafana_has_exactly_the_generated_dashboards() {
        let sh = repository();
        let generated = dashboards::files(&sh).unwrap();
        for (path, _) in &generated {
            let (folder, file) = path.rsplit_once('/').unwrap();
            let kustomization = format!("{folder}/kustomization.yaml");
            assert!(
                sh.read_file(&kustomization).unwrap().contains(file),
                "add {file} to {kustomization}"
            );
        }
        let committed = xshell::cmd!(sh, "git ls-files flux/optional/*.json").read();
        assert_eq!(committed.unwrap().lines().count(), generated.len());
    }
}
