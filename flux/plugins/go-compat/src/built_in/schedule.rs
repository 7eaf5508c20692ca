//! The schedules of CronJobs, from `github.com/robfig/cron/v3`.

use std::ops::RangeInclusive;

const MONTHS: [&str; 12] = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];
const DAYS: [&str; 7] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

/// The fields of a schedule, each with its range and the names for its values.
const FIELDS: [(&str, RangeInclusive<usize>, &[&str]); 5] = [
    ("minute", 0..=59, &[]),
    ("hour", 0..=23, &[]),
    ("day of the month", 1..=31, &[]),
    ("month", 1..=12, &MONTHS),
    ("day of the week", 0..=6, &DAYS),
];

/// Says what is wrong with a schedule.
pub(super) fn check(schedule: &str) -> Result<(), String> {
    if schedule.contains("TZ") {
        return Err("must not contain a time zone. Use `timeZone`".to_owned());
    }
    if let Some(name) = schedule.strip_prefix('@') {
        let is_valid = match name.strip_prefix("every ") {
            Some(duration) => go_duration::nanoseconds(duration).is_some(),
            None => matches!(
                name,
                "yearly" | "annually" | "monthly" | "weekly" | "daily" | "midnight" | "hourly"
            ),
        };
        let message = "must be a known macro, such as `@daily` or `@every 1h`";
        return if is_valid {
            Ok(())
        } else {
            Err(message.to_owned())
        };
    }
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    if fields.len() != FIELDS.len() {
        return Err(
            "must have five fields: minute, hour, day of the month, month and day of the \
                    week"
                .to_owned(),
        );
    }
    for (field, (name, values, names)) in fields.into_iter().zip(FIELDS) {
        let mut ranges = field.split(',').filter(|range| !range.is_empty());
        if !ranges.all(|range| is_range(range, &values, names)) {
            return Err(format!(
                "has an invalid {name}. Use `*`, or values and ranges from {} to {}",
                values.start(),
                values.end()
            ));
        }
    }
    Ok(())
}

fn is_range(text: &str, values: &RangeInclusive<usize>, names: &[&str]) -> bool {
    let (range, step) = text.split_once('/').unwrap_or((text, "1"));
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    let value = |text: &str| {
        let named = names
            .iter()
            .position(|name| name.eq_ignore_ascii_case(text));
        named
            .map(|position| position + values.start())
            .or(text.parse().ok())
            .filter(|value| values.contains(value))
    };
    let is_ordered = value(first)
        .zip(value(last))
        .is_some_and(|(first, last)| first <= last);
    (matches!(first, "*" | "?") || is_ordered) && step.parse::<u64>().is_ok_and(|step| step > 0)
}
