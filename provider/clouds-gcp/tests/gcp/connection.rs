//! What the client offers before it sends a request.

use clouds::gcp::GcpSettings;

#[tokio::test]
async fn capabilities_match_the_accessors() {
    let settings = GcpSettings {
        project: Some("my-project-123".to_owned()),
        access_token: Some("token".to_owned().into()),
        ..GcpSettings::default()
    };
    let cloud = clouds_gcp::connect("us-east4", &settings).unwrap();
    assert_eq!(clouds::capability_mismatches(&*cloud), Vec::<&str>::new());
}
