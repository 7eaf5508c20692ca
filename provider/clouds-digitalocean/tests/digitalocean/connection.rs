//! What the client offers before it sends a request.

use clouds::digitalocean::DigitalOceanSettings;

#[tokio::test]
async fn capabilities_match_the_accessors() {
    let settings = DigitalOceanSettings {
        token: Some("token".to_owned().into()),
        spaces_access_id: Some("id".to_owned()),
        spaces_secret_key: Some("key".to_owned().into()),
        ..DigitalOceanSettings::default()
    };
    let cloud = clouds_digitalocean::connect("nyc3", settings)
        .await
        .unwrap();
    assert_eq!(clouds::capability_mismatches(&*cloud), Vec::<&str>::new());
}
