//! Budgets and their notifications.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// A budget.
#[derive(Clone, Debug)]
pub(crate) struct Budget {
    /// The type `Budget` of the API, with AWS' defaults.
    pub(crate) definition: Json,
    pub(crate) notifications: Vec<Subscription>,
    pub(crate) tags: BTreeMap<String, String>,
}

/// A notification and who gets it.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Subscription {
    pub(crate) notification: Notification,
    pub(crate) subscribers: Vec<Subscriber>,
}

/// A notification has no ID: all of its fields identify it.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Notification {
    #[serde(rename = "NotificationType")]
    kind: NotificationType,
    comparison_operator: ComparisonOperator,
    threshold: f64,
    /// AWS omits the default (`resourceBudgetRead` in hashicorp/terraform-provider-aws).
    #[serde(default, skip_serializing_if = "ThresholdType::is_percentage")]
    threshold_type: ThresholdType,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum NotificationType {
    Actual,
    Forecasted,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum ComparisonOperator {
    GreaterThan,
    LessThan,
    EqualTo,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum ThresholdType {
    #[default]
    Percentage,
    AbsoluteValue,
}

impl ThresholdType {
    fn is_percentage(&self) -> bool {
        *self == Self::Percentage
    }
}

/// An email address or an SNS topic.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Subscriber {
    pub(crate) subscription_type: SubscriptionType,
    address: String,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum SubscriptionType {
    Email,
    Sns,
}

/// Returns the ARN of a budget.
pub(crate) fn arn(account: &str, name: &str) -> String {
    format!("arn:aws:budgets::{account}:budget/{name}")
}
