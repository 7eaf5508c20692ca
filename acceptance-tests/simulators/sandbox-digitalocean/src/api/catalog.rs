//! The account, regions and sizes.

use serde_json::{Value as Json, json};

use crate::state::{Refusal, State, TEAM, require, text};

const REGIONS: [&str; 5] = ["fra1", "lon1", "nyc1", "nyc3", "sfo3"];

pub(super) fn account(state: &State) -> Json {
    json!({
        "uuid": "b6fr89dbf6d9156cace5f3c78dc9851d957381ef",
        "team": { "uuid": TEAM, "name": "Sandbox" },
        "droplet_limit": state.config.droplet_limit.unwrap_or(10_000),
        "floating_ip_limit": 3,
        "email": "sandbox@example.com",
        "email_verified": true,
        "status": "active",
        "status_message": "",
    })
}

/// godo's tests have a number as text, and `droplet_count`. The name for load balancers is assumed.
pub(super) fn limits(state: &State) -> Vec<Json> {
    let limit = state.config.load_balancer_limit.to_string();
    vec![json!({ "resource": "load_balancer_count", "limit": limit, "unit": "count" })]
}

pub(super) fn region(slug: &Json) -> Result<Json, Refusal> {
    require(REGIONS.contains(&text(slug)), "Region is not available")?;
    Ok(
        json!({ "slug": slug, "name": slug, "features": ["metadata"], "available": true, "sizes": [] }),
    )
}

pub(super) fn sizes(state: &State) -> Vec<Json> {
    let size = |(slug, vcpus, memory, disk): (&str, u32, u32, u32)| {
        json!({
            "slug": slug,
            "vcpus": vcpus,
            "memory": 1024 * memory,
            "disk": disk,
            "transfer": 4,
            "price_monthly": 12 * vcpus,
            "price_hourly": f64::from(12 * vcpus) / 672.0,
            "regions": REGIONS,
            "available": true,
            "description": "Basic",
        })
    };
    let sizes = [
        ("s-2vcpu-4gb", 2, 4, 80),
        ("s-4vcpu-8gb", 4, 8, 160),
        ("s-8vcpu-16gb", 8, 16, 320),
        ("s-4vcpu-16gb-amd", 4, 16, 200),
        ("m-2vcpu-16gb", 2, 16, 50),
    ];
    let is_offered = |slug| state.config.sizes.is_none_or(|only| only.contains(&slug));
    sizes
        .into_iter()
        .filter(|(slug, ..)| is_offered(*slug))
        .map(size)
        .collect()
}
