//! The tests that CI takes from the suites of `make test-all`: those of the promises in
//! `.ci/promises.yaml`, and those that the security model cites.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use xshell::Shell;

use super::nextest::Test;
use super::suites::suite_of;

const LIST: &str = ".ci/promises.yaml";
const SECURITY_MODEL: &str = "docs/guides/security-model.md";

/// Names of tests, each with the file that cites it. A name can leave out the modules before the
/// function, and the cloud and the program after it.
#[derive(Default)]
pub(super) struct Promises(BTreeMap<String, &'static str>);

impl Promises {
    pub(super) fn read(sh: &Shell) -> Result<Self> {
        let list: BTreeMap<String, Vec<String>> = serde_saphyr::from_str(&sh.read_file(LIST)?)
            .with_context(|| format!("{LIST} is invalid"))?;
        let page = sh.read_file(SECURITY_MODEL)?;
        let cited = cited_by_footholds(&page)?.map(|name| (name.to_owned(), SECURITY_MODEL));
        let listed = list.into_values().flatten().map(|name| (name, LIST));
        Ok(Self(listed.chain(cited).collect()))
    }

    pub(super) fn include(&self, test: &Test) -> bool {
        self.0.keys().any(|name| selects(name, test))
    }

    /// Fails if a name selects none of the tests of the full build, as after a test was renamed.
    pub(super) fn check(&self, tests: &[Test]) -> Result<()> {
        let errors: Vec<String> = (self.0.iter())
            .filter(|(name, _)| !tests.iter().any(|test| selects(name, test)))
            .map(|(name, file)| format!("{file}: CI cannot run a test `{name}`. Cite another one."))
            .collect();
        ensure!(errors.is_empty(), "{}", errors.join("\n"));
        Ok(())
    }
}

fn selects(name: &str, test: &Test) -> bool {
    format!("::{}::", test.name).contains(&format!("::{name}::"))
        && suite_of(test).is_some_and(|suite| suite != "slow")
}

/// Returns the names in the last column of the table of footholds.
fn cited_by_footholds(page: &str) -> Result<impl Iterator<Item = &str>> {
    let (_, table) = page
        .split_once("\n| foothold |")
        .with_context(|| format!("{SECURITY_MODEL} has no table of footholds"))?;
    let rows = table.lines().skip(2).take_while(|line| !line.is_empty());
    let cells = rows.filter_map(|row| row.trim_end_matches(" |").rsplit("| ").next());
    Ok(cells
        .flat_map(|cell| cell.split(", "))
        .map(|name| name.trim_matches('`')))
}

#[cfg(test)]
mod tests {
    use xshell::cmd;

    use super::*;
    use crate::test::needs::Declaration;

    #[test]
    fn a_name_that_ci_cannot_run_is_an_error() {
        for (name, text, can_run) in [
            ("resumes", "needs aws", true),
            ("kills::resumes::aws", "needs aws", true),
            ("resume", "needs aws", false),
            ("resumes::gcp", "needs aws", false),
            ("resumes", "slow, needs aws", false),
            ("resumes", "needs foundationdb", false),
        ] {
            let test = Test {
                name: "kills::resumes::aws::terraform".to_owned(),
                declaration: Declaration::parse(text, |_| true).unwrap(),
                ..Test::default()
            };
            let promises = Promises([(name.to_owned(), LIST)].into());
            assert_eq!(promises.include(&test), can_run, "{name}, {text}");
            assert_eq!(promises.check(&[test]).is_ok(), can_run, "{name}, {text}");
        }
    }

    /// [`Promises::check`] finds more, but only after the full build.
    #[test]
    fn each_foothold_cites_functions_that_exist() {
        let sh = Shell::new().unwrap();
        sh.change_dir(test_support::repository());
        let Promises(mut cited) = Promises::read(&sh).unwrap();
        cited.retain(|_, file| *file == SECURITY_MODEL);
        assert!(cited.len() > 20, "{cited:?}");

        let patterns = cited.keys().map(|name| format!("-efn {name}("));
        let search = cmd!(sh, "git grep --untracked -hF {patterns...} -- '*.rs'");
        let functions = search.read().unwrap();
        for name in cited.keys() {
            let exists = functions.contains(&format!("fn {name}("));
            assert!(exists, "{SECURITY_MODEL}: `{name}` is not a test");
        }
    }
}
