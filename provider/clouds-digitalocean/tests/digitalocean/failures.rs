//! Errors of the API.

use std::time::Duration;

use clouds::digitalocean::DigitalOceanSettings;
use clouds::{Error, ProviderType, ResourceKind};
use sandbox_core::ledger::{Fault, Injection, Matcher, Outcome};
use serde_json::{Value as Json, json};
use test_support::versions::TALOS;

use crate::fixture::{Run, assert_complete, destroy, list, settings, start};

#[tokio::test]
async fn reports_creations_that_fail_after_they_were_accepted() {
    let sandbox = start().await;
    for (kind, message) in [
        ("load_balancer", "`errored`"),
        ("image", "could not import it"),
        ("droplet", "but then deleted it"),
    ] {
        sandbox.configure(|config| config.failing_kind = Some(kind));
        let error = Run::new(&sandbox).apply().await.unwrap_err().to_string();
        assert!(error.contains(message), "{error}");
    }
    destroy(&sandbox).await;
}

#[tokio::test]
async fn errors_have_the_request_id() {
    let sandbox = start().await;
    let fault = Injection::Fault(Fault::Refuse {
        code: "unprocessable_entity".to_owned(),
        message: "no".to_owned(),
    });
    let call = Matcher::action("POST /v2/vpcs");
    sandbox.ledger().inject(call, fault, None);
    let error = Run::new(&sandbox).region().await.unwrap_err().to_string();
    assert!(error.contains("no (request ID "), "{error}");
}

#[tokio::test]
async fn waits_for_the_rate_limit_and_resumes_after_the_droplet_limit() {
    let sandbox = start().await;
    let run = Run::new(&sandbox);
    sandbox.configure(|config| {
        config.rate_limit = (0, Duration::from_secs(1));
        config.droplet_limit = Some(0);
    });
    let lift = async {
        let calls = sandbox
            .ledger()
            .wait_answered(&Matcher::any(), 2, Duration::from_mins(1))
            .await
            .unwrap();
        assert_eq!(
            calls[0].outcome,
            Outcome::Failed("too_many_requests".to_owned())
        );
        assert!(
            calls[1].at >= calls[0].at + Duration::from_secs(1),
            "it ignores `retry-after`"
        );
        sandbox.configure(|config| config.rate_limit.0 = 250);
    };
    assert!(matches!(
        tokio::join!(run.apply(), lift).0,
        Err(Error::Quota { .. })
    ));
    sandbox.configure(|config| config.droplet_limit = None);
    run.apply().await.unwrap();
    assert_complete(&sandbox);
}

#[tokio::test]
async fn a_deletion_between_two_pages_hides_no_other_object() {
    let sandbox = std::sync::Arc::new(start().await);
    sandbox.configure(|config| {
        config.page_size = 2;
        config.listing_delay = Duration::ZERO;
    });
    for name in ["a", "b", "c", "d"] {
        sandbox
            .call(
                "POST",
                "/v2/vpcs",
                &json!({ "name": name, "region": "fra1" }),
            )
            .unwrap();
    }
    let first_page = list(&sandbox, "vpcs");
    let id = first_page
        .as_array()
        .unwrap()
        .iter()
        .find(|vpc| vpc["default"] == false)
        .unwrap()["id"]
        .as_str()
        .unwrap();
    let path = format!("/v2/vpcs/{id}");
    let other = std::sync::Arc::downgrade(&sandbox);
    sandbox
        .ledger()
        .on_answer(Matcher::any(), false, |_| async move {
            let other = other.upgrade().unwrap();
            drop(other.call("DELETE", &path, &Json::Null).unwrap());
        });
    let networks = Run::new(&sandbox).cloud.networks().await.unwrap();
    assert_eq!(networks.iter().filter(|(other, _)| other != id).count(), 3);
}

#[tokio::test]
async fn wrong_credentials_make_nothing_look_deleted() {
    let sandbox = start().await;
    let region = Run::new(&sandbox).region().await.unwrap();
    let assert_refused = async |settings| {
        let result = clouds_digitalocean::connect("nyc1", settings)
            .await
            .unwrap()
            .anchors(ResourceKind::Cluster)
            .await;
        assert!(
            matches!(result, Err(Error::Credentials { .. })),
            "{result:?}"
        );
    };
    let wrong = || Some("wrong".to_owned().into());
    assert_refused(DigitalOceanSettings {
        token: wrong(),
        ..settings(&sandbox)
    })
    .await;
    assert_refused(DigitalOceanSettings {
        spaces_secret_key: wrong(),
        ..settings(&sandbox)
    })
    .await;
    sandbox.put_bucket(&format!("inferadb-{}", region.anchor_id), true);
    assert_refused(settings(&sandbox)).await;
}

#[tokio::test]
async fn waits_for_a_busy_load_balancer() {
    let sandbox = start().await;
    Run::new(&sandbox).region().await.unwrap();
    let update = Matcher::action("PUT /v2/load_balancers/{lb_id}");
    let message = "Load Balancer can't be updated while it processes previous actions".to_owned();
    sandbox.ledger().inject(
        update.clone(),
        Injection::Fault(Fault::Refuse {
            code: "forbidden".to_owned(),
            message,
        }),
        Some(1),
    );
    Run {
        cidrs: Vec::new(),
        ..Run::new(&sandbox)
    }
    .region()
    .await
    .unwrap();
    assert_eq!(sandbox.ledger().count(&update), 2);
}

#[tokio::test]
async fn retries_server_errors_as_often_as_configured() {
    let sandbox = start().await;
    sandbox
        .ledger()
        .inject(Matcher::any(), Injection::Fault(Fault::ServerError), None);
    let cloud = clouds_digitalocean::connect(
        "nyc1",
        DigitalOceanSettings {
            http_retry_max: Some(2),
            ..settings(&sandbox)
        },
    )
    .await
    .unwrap();
    assert!(cloud.account().await.is_err());
    assert_eq!(sandbox.ledger().count(&Matcher::any()), 3);
}

#[tokio::test]
async fn an_image_with_the_name_of_the_clusters_is_neither_booted_nor_deleted() {
    let sandbox = start().await;
    let (_, _, machine) = Run::new(&sandbox).apply().await.unwrap();
    let own = list(&sandbox, "images")[0].clone();
    let url = format!(
        "https://factory.talos.dev/image/{}/{TALOS}/digital-ocean-amd64.raw.gz",
        ProviderType::DigitalOcean
            .descriptor()
            .imported_schematic()
            .unwrap()
    );
    let body = json!({ "name": own["name"], "url": url, "region": "nyc1" });
    let foreign = sandbox.call("POST", "/v2/images", &body).unwrap()["image"]["id"].clone();
    for path in [
        format!("droplets/{}", machine.id),
        format!("images/{}", own["id"]),
    ] {
        sandbox
            .call("DELETE", &format!("/v2/{path}"), &json!(null))
            .unwrap();
    }

    let (_, _, machine) = Run::new(&sandbox).apply().await.unwrap();
    assert_ne!(machine.image_id, foreign.to_string());
    Run::new(&sandbox).destroy().await.unwrap();
    let images = list(&sandbox, "images");
    assert_eq!(images.as_array().unwrap().len(), 1);
    assert_eq!(images[0]["id"], foreign);
}
