//! Cloud errors as users see them: what failed, why, and what to do next.
//!
//! The functions differ in what they say about the next run. `summary` is a phrase such as ``Cannot
//! create region `nyc1` ``.

use clouds::Error;
use provider_requests::ProblemKind;
use tf_provider::Diagnostic;

/// Added to errors of creates and updates.
const APPLY_RESUMES: &str = "The next apply resumes where this one stopped.";
/// Added to errors of deletes.
const DELETE_RESUMES: &str = "The next run deletes what is left.";

/// Returns the diagnostic for an error of a create or update.
pub(crate) fn apply_error(summary: &str, error: &Error) -> Diagnostic {
    diagnostic(summary, error, APPLY_RESUMES)
}

/// Returns the diagnostic for an error of a plan, refresh or import, which change nothing.
pub(crate) fn read_error(summary: &str, error: &Error) -> Diagnostic {
    diagnostic(summary, error, "")
}

/// Returns the diagnostic for an error of a delete.
pub(crate) fn delete_error(summary: &str, error: &Error) -> Diagnostic {
    diagnostic(summary, error, DELETE_RESUMES)
}

/// Returns the diagnostic for an error of a plan that looked up the value of `attribute`.
pub(crate) fn lookup_error(attribute: &str, summary: &str, error: &Error) -> Diagnostic {
    match error {
        Error::NotFound { object, message } => Diagnostic::error(summary).detail(format!(
            "{object} does not exist: {message}\n\nCorrect `{attribute}`."
        )),
        _ => read_error(summary, error),
    }
}

fn diagnostic(summary: &str, error: &Error, next_run: &str) -> Diagnostic {
    // Errors about missing credentials and unreachable APIs have the same summary for all
    // operations.
    let diagnostic = match error {
        Error::MissingCredentials { cloud, .. } => {
            Diagnostic::error(format!("No credentials for {cloud}"))
                .code(ProblemKind::Unauthorized.code())
        }
        Error::Unreachable { endpoint, .. } => {
            Diagnostic::error(format!("Cannot reach {endpoint}"))
                .code(ProblemKind::Unreachable.code())
        }
        Error::Denied { .. } | Error::Credentials { .. } => {
            Diagnostic::error(summary).code(ProblemKind::Unauthorized.code())
        }
        _ => Diagnostic::error(summary),
    };
    diagnostic.detail(detail(error, next_run).trim_end())
}

fn detail(error: &Error, next_run: &str) -> String {
    match error {
        Error::MissingCredentials { message, .. } => format!(
            "{message}\n\nAdd credentials to one of these places, or check the cloud's block in \
             the provider configuration."
        ),
        Error::Unreachable { endpoint, message } => {
            format!("{endpoint} does not respond: {message}.")
        }
        Error::Settings { setting, message } => {
            let location = if setting.starts_with(char::is_uppercase) {
                "the environment"
            } else {
                "the provider configuration, or in the environment if it comes from there"
            };
            format!("The setting `{setting}` is invalid: {message}\n\nCorrect it in {location}.")
        }
        Error::Denied {
            operation,
            object,
            message,
        } => format!(
            "`{operation}` for {object} was denied: {message}\n\n\
             Allow the denied action for these credentials, or use other credentials. {next_run}"
        ),
        Error::Credentials {
            operation,
            object,
            message,
            remedy,
        } => {
            format!("`{operation}` for {object} was denied: {message}\n\n{remedy} {next_run}")
        }
        Error::Capacity {
            operation,
            object,
            message,
        } => format!(
            "`{operation}` for {object} failed because the machine type is not available in the \
             zone: {message}\n\nChoose another `machine_type` or other `zones`, or apply again \
             later. {next_run}"
        ),
        Error::Quota {
            operation,
            object,
            message,
        } => format!(
            "`{operation}` for {object} exceeds a quota: {message}\n\nRequest a higher quota, or \
             delete resources that you do not need, then apply again. {next_run}"
        ),
        Error::NotFound { object, message } => {
            format!("{object} does not exist: {message}\n\n{next_run}")
        }
        Error::NotOwned { object, message } => {
            format!(
                "{object} already exists and does not belong to this resource: {message}\n\nIt \
                 was not changed. {next_run}"
            )
        }
        Error::Unsupported { feature, message } => {
            format!("{feature} is not supported on this cloud: {message}.")
        }
        Error::Conflict { object, message } => {
            format!("{object} exists more than once: {message}.")
        }
        Error::OwnershipMismatch { object, owner } => {
            let tag = owner.as_deref().map_or_else(
                || "no ownership tag".to_owned(),
                |id| format!("the ownership tag `{id}`, which differs from the ownership ID in this state"),
            );
            format!(
                "{object} has {tag}. Another Terraform state or resource may manage it now, so \
                 the provider did not change it.\n\nRun `terraform plan -refresh-only` to see \
                 what this state still manages. The object belongs to an `inferadb_region`, \
                 `inferadb_cluster` or `inferadb_fdb_backup`. To manage it here again, remove \
                 that resource from the other configuration, and run `terraform state rm` there \
                 instead of applying. If this state still lists it, run `terraform state rm` here \
                 too. Then import it here."
            )
        }
        Error::NewerVersion { .. } => {
            format!("{error}. It was not changed.\n\nUpgrade the provider.")
        }
        Error::Timeout {
            object,
            awaited,
            seconds,
        } => format!(
            "Timeout after {seconds} seconds while waiting for {object} to be {awaited}.\n\n\
             Check the cloud for the cause, then try again. {next_run}"
        ),
        Error::NotEmpty { object, message } => format!("{object} is not empty: {message}"),
        Error::Failed {
            operation,
            object,
            message,
        } => format!("`{operation}` for {object} failed: {message}\n\n{next_run}"),
        Error::Api {
            operation,
            object,
            code,
            message,
        } if code.is_empty() => format!(
            "No valid response to `{operation}` for {object}: {message}\n\nCheck the connection \
             to the cloud's API (network, proxy, `endpoints`), then try again. {next_run}"
        ),
        Error::Api {
            operation,
            object,
            code,
            message,
        } => {
            format!("`{operation}` for {object} failed with `{code}`: {message}\n\n{next_run}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_credentials_have_their_own_summary() {
        let error = Error::MissingCredentials {
            cloud: "AWS",
            message:
                "The provider found no credentials in:\n- the instance metadata service: it is \
                 disabled"
                    .into(),
        };
        insta::assert_snapshot!(apply_error("Cannot create region `nyc1`", &error), @r"
        No credentials for AWS: The provider found no credentials in:
        - the instance metadata service: it is disabled

        Add credentials to one of these places, or check the cloud's block in the provider configuration.
        ");
    }

    #[test]
    fn quota_errors_say_what_to_do() {
        let error = Error::Quota {
            operation: "ec2:RunInstances",
            object: "machine `control-plane-2`".into(),
            message:
                "You have requested more vCPU capacity than your current vCPU limit of 8 allows"
                    .into(),
        };
        insta::assert_snapshot!(detail(&error, APPLY_RESUMES), @r"
        `ec2:RunInstances` for machine `control-plane-2` exceeds a quota: You have requested more vCPU capacity than your current vCPU limit of 8 allows

        Request a higher quota, or delete resources that you do not need, then apply again. The next apply resumes where this one stopped.
        ");
    }

    #[test]
    fn errors_name_the_operation_and_the_object() {
        let object = || "bucket `b`".to_owned();
        let message = || "why".to_owned();
        let operation = "s3:CreateBucket";
        for error in [
            Error::Denied {
                operation,
                object: object(),
                message: message(),
            },
            Error::Quota {
                operation,
                object: object(),
                message: message(),
            },
            Error::Capacity {
                operation,
                object: object(),
                message: message(),
            },
            Error::Credentials {
                operation,
                object: object(),
                message: message(),
                remedy: "Do this.",
            },
            Error::Failed {
                operation,
                object: object(),
                message: message(),
            },
            Error::Api {
                operation,
                object: object(),
                code: String::new(),
                message: message(),
            },
            Error::Api {
                operation,
                object: object(),
                code: "OperationAborted".into(),
                message: message(),
            },
        ] {
            let text = detail(&error, APPLY_RESUMES);
            assert!(
                text.contains("`s3:CreateBucket` for bucket `b`") && text.contains("why"),
                "{text}"
            );
        }
    }

    #[test]
    fn ownership_errors_show_the_other_id() {
        let error = Error::OwnershipMismatch {
            object: "network `vpc-1`".into(),
            owner: Some("abc".into()),
        };
        insta::assert_snapshot!(detail(&error, APPLY_RESUMES), @r"
        network `vpc-1` has the ownership tag `abc`, which differs from the ownership ID in this state. Another Terraform state or resource may manage it now, so the provider did not change it.

        Run `terraform plan -refresh-only` to see what this state still manages. The object belongs to an `inferadb_region`, `inferadb_cluster` or `inferadb_fdb_backup`. To manage it here again, remove that resource from the other configuration, and run `terraform state rm` there instead of applying. If this state still lists it, run `terraform state rm` here too. Then import it here.
        ");
    }

    #[test]
    fn only_applies_and_deletes_mention_the_next_run() {
        let error = Error::Api {
            operation: "sts:GetCallerIdentity",
            object: "the credentials".into(),
            code: String::new(),
            message: "connection refused".into(),
        };
        assert!(
            apply_error("Cannot create it", &error)
                .detail_text()
                .ends_with(APPLY_RESUMES)
        );
        assert!(
            delete_error("Cannot delete it", &error)
                .detail_text()
                .ends_with(DELETE_RESUMES)
        );
        insta::assert_snapshot!(read_error("Cannot connect to `aws/us-east-1`", &error), @r"
        Cannot connect to `aws/us-east-1`: No valid response to `sts:GetCallerIdentity` for the credentials: connection refused

        Check the connection to the cloud's API (network, proxy, `endpoints`), then try again.
        ");
    }
}
