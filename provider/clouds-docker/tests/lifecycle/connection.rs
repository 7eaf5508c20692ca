//! What the client offers before it sends a request.

use clouds::docker::DockerSettings;

#[tokio::test]
async fn capabilities_match_the_accessors() {
    let settings = DockerSettings {
        host: Some("unix:///unused.sock".to_owned()),
        ..DockerSettings::default()
    };
    let cloud = clouds_docker::connect(settings).await.unwrap();
    assert_eq!(clouds::capability_mismatches(&*cloud), Vec::<&str>::new());
}
