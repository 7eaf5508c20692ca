//! The first contact with an account: reads it and plans a region, which costs nothing and needs
//! only read permissions. The user can send us the record of what happened.

use std::fs;
use std::path::Path;

use clouds::{CloudRegion, ProviderType};
use provider_requests::account::DescribeAccount;

use crate::probes::REPORTS_LIMITS;
use crate::redaction::redact;
use crate::{OUTPUT, Options, Result, Test};

/// Terraform's log, with the provider's messages.
const LOG: &str = "terraform.log";

/// The provider's modules that log the calls to a cloud.
const CALLERS: [&str; 2] = ["@module=clouds", "@module=s3_client"];

pub(crate) async fn run(options: &Options, region: CloudRegion, folder: &Path) -> Result {
    // `folder` can have the state of a whole test that has not cleaned up yet.
    let root = tempfile::tempdir_in(folder)?;
    let test = Test::new(options, region, root.path().to_owned()).await?;
    test.output.line(&format!(
        "This run only reads from {}, with {}. It creates nothing.",
        test.region,
        test.tool.kind.program()
    ));

    let account = test.ask(DescribeAccount::default()).await.map(|it| it.id);
    let id = account.as_ref().ok().cloned();
    let mut results = vec![("The credentials belong to an account", account.map(drop))];
    if let Some(id) = &id {
        results.push((REPORTS_LIMITS, test.reports_limits().await));
        let size = test.control_plane_size().await;
        let plan = test.plan(options, id, *size.as_ref().unwrap_or(&1)).await;
        results.extend([
            ("The limits allow the whole test", size.map(drop)),
            ("Terraform plans a region, a cluster and a bucket", plan),
        ]);
    }
    let wrong = test.report(&results);

    let record = folder.join("record.txt");
    let names = [root.path().display().to_string()];
    let names = names.into_iter().chain(id.clone());
    fs::write(&record, redact(&test.record()?, names)?)?;
    test.output.line(&format!(
        "\n`{}` has this output and the plan's calls, without credentials, IDs and addresses. \
         Please read it, and attach it to a report at https://github.com/inferadb/deploy/issues.",
        record.display()
    ));
    match id {
        Some(id) if wrong == 0 => {
            let (costs, next_step) = (options.costs(&id), options.next_step(&id));
            test.output.line(&format!("\n{costs} {next_step}"));
            if test.region.provider_type == ProviderType::DigitalOcean {
                test.output
                    .line("That test also needs a key in INFERADB_ENCRYPTION_KEY.");
            }
            Ok(())
        }
        _ => Err(format!("{wrong} of the probes failed. Their results are above.").into()),
    }
}

impl Test {
    async fn plan(&self, options: &Options, account: &str, control_plane_size: u32) -> Result {
        let mut variables = options.variables(account, control_plane_size);
        // An address for documentation, because nothing will connect.
        variables["admin_cidr"] = "203.0.113.7/32".into();
        self.set(&variables)?;
        let mut terraform = self.command();
        terraform
            .args(["plan", "-no-color"])
            .env("INFERADB_ENCRYPTION_KEY", "withheld")
            .env("TF_LOG_PROVIDER", "DEBUG")
            .env("TF_LOG_PATH", self.folder.join(LOG))
            .env_remove("TF_LOG")
            .env_remove("TF_LOG_PROVIDER_INFERADB");
        self.output.run(&mut terraform, true).await
    }

    /// Returns the output so far, and the calls of the plan.
    fn record(&self) -> Result<String> {
        let output = fs::read_to_string(self.folder.join(OUTPUT))?;
        // There is no log if Terraform has not run.
        let log = fs::read_to_string(self.folder.join(LOG)).unwrap_or_default();
        let is_call = |line: &&str| CALLERS.iter().any(|module| line.contains(module));
        let calls: Vec<_> = log.lines().filter(is_call).collect();
        let title = "Calls of the plan. Those for objects that do not exist yet are meant to fail";
        Ok(format!("{output}\n── {title}\n{}\n", calls.join("\n")))
    }
}
