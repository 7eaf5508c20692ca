//! AWS Budgets: budgets with their notifications, subscribers and tags. moto has neither
//! subscribers, tags nor updates.
//!
//! The limits and error codes are from the API reference. AWS does not document the messages.

use serde::Deserialize;
use serde_json::{Value as Json, json};
use time::OffsetDateTime;

use crate::cloud::Cloud;
use crate::state::budgets::{self, Budget, Notification, Subscription, SubscriptionType};
use crate::wire::request::Request;
use crate::wire::response::{AwsError, Response};

const MAX_NOTIFICATIONS: usize = 10;
/// For each notification, beside one SNS topic.
const MAX_EMAILS: usize = 10;
const MAX_TAGS: usize = 200;
/// The end of budgets that have none: 2087-06-15.
const NO_END: i64 = 3_706_473_600;
/// The `CostTypes` that default to `true`.
const INCLUDED: [&str; 9] = [
    "Tax",
    "Subscription",
    "Refund",
    "Credit",
    "Upfront",
    "Recurring",
    "OtherSubscription",
    "Support",
    "Discount",
];

pub(crate) fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
) -> Result<Response, AwsError> {
    let action = request.action.as_str();
    let input = request.json();
    let key = (account.to_owned(), name(&input, account)?);
    let budgets = &mut cloud.state().budgets;
    let not_found = || {
        AwsError::new(
            "NotFoundException",
            format!(
                "Unable to get budget: {} - the budget doesn't exist.",
                key.1
            ),
        )
    };
    let output = match action {
        "CreateBudget" if budgets.contains_key(&key) => {
            let message = format!(
                "Error creating budget: {} - the budget already exists.",
                key.1
            );
            return Err(AwsError::new("DuplicateRecordException", message));
        }
        "CreateBudget" => {
            budgets.insert(key, create(&input)?);
            json!({})
        }
        "DeleteBudget" => budgets
            .remove(&key)
            .map(|_| json!({}))
            .ok_or_else(not_found)?,
        _ => on_budget(budgets.get_mut(&key).ok_or_else(not_found)?, action, &input)?,
    };
    Ok(Response::json(&output))
}

fn invalid(message: impl Into<String>) -> AwsError {
    AwsError::new("InvalidParameterException", message)
}

fn parse<'j, T: Deserialize<'j>>(value: &'j Json) -> Result<T, AwsError> {
    T::deserialize(value).map_err(|error| invalid(error.to_string()))
}

/// Returns the name of the budget in a request. It must be in the caller's account.
fn name(input: &Json, account: &str) -> Result<String, AwsError> {
    let denied = || {
        AwsError::new(
            "AccessDeniedException",
            format!("The budget does not belong to the account {account}."),
        )
    };
    if let Some(arn) = input["ResourceARN"].as_str() {
        return arn
            .strip_prefix(&budgets::arn(account, ""))
            .map(str::to_owned)
            .ok_or_else(denied);
    }
    if input["AccountId"] != account {
        return Err(denied());
    }
    let name = [input, &input["Budget"], &input["NewBudget"]]
        .into_iter()
        .find_map(|it| it["BudgetName"].as_str());
    let name = name
        .filter(|name| (1..=100).contains(&name.chars().count()) && !name.contains([':', '\\']));
    name.map(str::to_owned)
        .ok_or_else(|| invalid("BudgetName must have 1 to 100 characters, without `:` and `\\`."))
}

fn create(input: &Json) -> Result<Budget, AwsError> {
    let mut budget = Budget {
        definition: definition(&input["Budget"])?,
        notifications: Vec::new(),
        tags: [].into(),
    };
    for subscription in input["NotificationsWithSubscribers"]
        .as_array()
        .into_iter()
        .flatten()
    {
        subscribe(&mut budget, parse(subscription)?)?;
    }
    tag(&mut budget, input)?;
    Ok(budget)
}

fn on_budget(budget: &mut Budget, action: &str, input: &Json) -> Result<Json, AwsError> {
    match action {
        "DescribeBudget" => return Ok(json!({ "Budget": budget.definition })),
        "DescribeNotificationsForBudget" => {
            return Ok(
                json!({ "Notifications": budget.notifications.iter().map(|it| &it.notification).collect::<Vec<_>>() }),
            );
        }
        "DescribeSubscribersForNotification" => {
            return Ok(
                json!({ "Subscribers": budget.notifications[position(budget, input)?].subscribers }),
            );
        }
        "ListTagsForResource" => {
            let tags: Vec<Json> = budget
                .tags
                .iter()
                .map(|(key, value)| json!({ "Key": key, "Value": value }))
                .collect();
            return Ok(json!({ "ResourceTags": tags }));
        }
        "UpdateBudget" => budget.definition = definition(&input["NewBudget"])?,
        "CreateNotification" => subscribe(budget, parse(input)?)?,
        "DeleteNotification" => drop(budget.notifications.remove(position(budget, input)?)),
        "TagResource" => tag(budget, input)?,
        "UntagResource" => {
            let keys: Vec<String> = parse(&input["ResourceTagKeys"])?;
            budget.tags.retain(|key, _| !keys.contains(key));
        }
        other => {
            return Err(AwsError::new(
                "UnknownOperationException",
                format!("the sandbox does not have `{other}`"),
            ));
        }
    }
    Ok(json!({}))
}

/// Validates a budget, and adds the defaults and what AWS computes. Nothing in the sandbox has
/// costs.
fn definition(requested: &Json) -> Result<Json, AwsError> {
    let [_, _]: [&str; 2] = [
        parse(&requested["BudgetType"])?,
        parse(&requested["TimeUnit"])?,
    ];
    let limit = &requested["BudgetLimit"];
    let amount = limit["Amount"]
        .as_str()
        .and_then(|amount| amount.parse::<f64>().ok())
        .filter(|amount| *amount >= 0.0);
    let amount = amount.ok_or_else(|| {
        invalid("The sandbox only has budgets with a BudgetLimit that is a number.")
    })?;
    let now = OffsetDateTime::now_utc();
    let month = now
        .replace_day(1)
        .unwrap_or(now)
        .replace_time(time::Time::MIDNIGHT)
        .unix_timestamp();
    let or = |pointer: &str, default: Json| requested.pointer(pointer).cloned().unwrap_or(default);

    let mut budget = requested.clone();
    // AWS returns "2000.0" for "2000" (`suppressEquivalentBudgetLimitAmount` in
    // hashicorp/terraform-provider-aws).
    budget["BudgetLimit"] = json!({ "Amount": format!("{amount:?}"), "Unit": limit["Unit"] });
    budget["TimePeriod"] = json!({ "Start": or("/TimePeriod/Start", month.into()), "End": or("/TimePeriod/End", NO_END.into()) });
    let included = INCLUDED.map(|name| (format!("Include{name}"), true));
    let cost_types = included
        .into_iter()
        .chain(["UseBlended", "UseAmortized"].map(|name| (name.to_owned(), false)));
    budget["CostTypes"] = cost_types
        .map(|(name, default)| {
            (
                name.clone(),
                or(&format!("/CostTypes/{name}"), default.into()),
            )
        })
        .collect();
    budget["CalculatedSpend"] =
        json!({ "ActualSpend": { "Amount": "0.0", "Unit": limit["Unit"] } });
    budget["LastUpdatedTime"] = now.unix_timestamp().into();
    Ok(budget)
}

/// Returns the index of the notification in a request.
fn position(budget: &Budget, input: &Json) -> Result<usize, AwsError> {
    let notification: Notification = parse(&input["Notification"])?;
    let index = budget
        .notifications
        .iter()
        .position(|it| it.notification == notification);
    index.ok_or_else(|| {
        AwsError::new(
            "NotFoundException",
            "Unable to get notification - the notification doesn't exist.",
        )
    })
}

fn subscribe(budget: &mut Budget, new: Subscription) -> Result<(), AwsError> {
    let emails = new
        .subscribers
        .iter()
        .filter(|it| it.subscription_type == SubscriptionType::Email)
        .count();
    if new.subscribers.is_empty() {
        return Err(invalid("A notification must have at least one subscriber."));
    }
    if budget
        .notifications
        .iter()
        .any(|it| it.notification == new.notification)
    {
        return Err(AwsError::new(
            "DuplicateRecordException",
            "Unable to create notification - it already exists.",
        ));
    }
    if emails > MAX_EMAILS
        || new.subscribers.len() - emails > 1
        || budget.notifications.len() == MAX_NOTIFICATIONS
    {
        return Err(AwsError::new(
            "CreationLimitExceededException",
            "You've exceeded the notification or subscriber limit.",
        ));
    }
    budget.notifications.push(new);
    Ok(())
}

fn tag(budget: &mut Budget, input: &Json) -> Result<(), AwsError> {
    let mut tags = budget.tags.clone();
    for tag in input["ResourceTags"].as_array().into_iter().flatten() {
        tags.insert(parse(&tag["Key"])?, parse(&tag["Value"])?);
    }
    if tags.len() > MAX_TAGS {
        return Err(AwsError::new(
            "ServiceQuotaExceededException",
            "You've reached the limit on the number of tags.",
        ));
    }
    budget.tags = tags;
    Ok(())
}
