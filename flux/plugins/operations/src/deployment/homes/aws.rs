//! The home on AWS. Terraform manages all of it but the secrets.

use inferadb_environment::Environment;
use inferadb_terminal::error::Result;

use super::remainder::Remainder;
use crate::deployment::{Deployment, kept_backups};

pub(super) async fn remainders(deployment: &Deployment, kept: &[String]) -> Result<Vec<Remainder>> {
    let prices = deployment.read(Environment::prices).await?;
    let kinds = [
        ("S3 bucket", "aws_s3_bucket", "bucket", 0.0),
        (
            "KMS key",
            "aws_kms_alias",
            "name",
            prices.get("month", "kms_key")?,
        ),
        ("IAM policy", "aws_iam_policy", "name", 0.0),
        ("IAM role", "aws_iam_role", "name", 0.0),
        (
            "OIDC provider",
            "aws_iam_openid_connect_provider",
            "url",
            0.0,
        ),
        ("budget", "aws_budgets_budget", "name", 0.0),
    ];
    let mut remaining = Remainder::of_account(deployment, &kinds).await?;
    for name in kept_backups::orphaned_replicas(deployment, kept).await? {
        remaining.push(Remainder::new("replica of a lost region", &name, 0.0));
    }
    if let Some((domain, _)) = deployment.domain().zip(deployment.zone().await?) {
        let price = prices.get("month", "hosted_zone")?;
        remaining.push(Remainder::new("DNS zone", domain, price));
    }
    let store = deployment.secret_store()?;
    let copies: f64 = 1.0 + store.replica_regions().iter().map(|_| 1.0).sum::<f64>();
    let price = copies * prices.get("month", "secret")?;
    for stored in store.list().await? {
        remaining.push(Remainder::new("secret", &store.name(&stored.key), price));
    }
    Ok(remaining)
}
