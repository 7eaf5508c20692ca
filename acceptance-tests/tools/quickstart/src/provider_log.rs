//! Reads the provider's progress from its log.

/// The target of the provider's progress lines.
const MODULE: &str = "@module=terraform_provider_inferadb.progress";
/// How Terraform marks the provider's lines, whatever its version.
const MARK: &str = " provider.terraform-provider-inferadb";

/// Returns the progress in a line of Terraform's log (`TF_LOG_PROVIDER=INFO`). `None` for other
/// lines.
pub(crate) fn parse_progress(line: &str) -> Option<String> {
    let (_, entry) = line.split_once(MARK)?;
    let fields = entry.find(MODULE)?;
    let message = entry.get(..fields)?.split_once(": ")?.1;
    // The order of the fields after the message varies.
    let message = message
        .split(": timestamp=")
        .next()?
        .trim_end()
        .trim_end_matches(':');
    // The status in parentheses changes too often to read at the speed of the sandbox.
    message.split(" (").next().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leaves_out_the_status() {
        let line = "2026-11-24T04:22:00.483Z [INFO]  \
                    provider.terraform-provider-inferadb_v0.1.0: step 6 of 7: 5 nodes: waiting \
                    for etcd (2 of 3 members have joined; no response within 5 s): \
                    @module=terraform_provider_inferadb.progress \
                    timestamp=2026-11-24T04:22:00.483Z";
        assert_eq!(
            parse_progress(line).unwrap(),
            "step 6 of 7: 5 nodes: waiting for etcd"
        );
    }

    #[test]
    fn accepts_fields_in_any_order() {
        let line = "2026-11-24T04:21:55.485Z [INFO]  provider.terraform-provider-inferadb: step \
                    1 of 7: general-0: creating: timestamp=2026-11-24T04:21:55.485Z \
                    @module=terraform_provider_inferadb.progress";
        assert_eq!(
            parse_progress(line).unwrap(),
            "step 1 of 7: general-0: creating"
        );
    }

    #[test]
    fn ignores_other_lines() {
        for line in [
            "2026-11-24T04:21:47.698Z [INFO]  provider: configuring client automatic mTLS",
            "2026-11-24T04:21:54.042Z [INFO]  provider.terraform-provider-inferadb: machine runs: \
             @module=terraform_provider_inferadb.cluster.provision machine=i-8",
            "",
        ] {
            assert_eq!(parse_progress(line), None);
        }
    }
}
