//! Connecting to AWS: proxies, profiles, credentials and interrupted downloads. Tests that depend
//! on the environment run in a process of their own.

use std::path::PathBuf;
use std::process::Command;
use std::sync::Mutex;
use std::sync::mpsc::{self, Receiver};

use clouds::Error;
use clouds::aws::AwsSettings;
use sha2::{Digest as _, Sha256};
use test_server::{Request, Response};

const STS: &str = "https://sts.us-east-1.amazonaws.com";

/// Starts a proxy that rejects all requests. Returns its URL and the methods and targets.
fn proxy() -> (String, Receiver<String>) {
    let (sender, requests) = mpsc::channel();
    let address = test_server::serve(move |request| {
        sender
            .send(format!("{} {}", request.method, request.path))
            .unwrap();
        Response::empty(403)
    });
    (format!("http://{address}"), requests)
}

fn settings() -> AwsSettings {
    AwsSettings {
        max_retries: Some(0),
        endpoints: [("sts".to_owned(), STS.to_owned())].into(),
        ..AwsSettings::default()
    }
}

/// Reads the account with only these environment variables. Returns `account ID`, or the error.
///
/// A test cannot change its own environment safely. So this runs `test`, which must be the caller,
/// again in a child process. There, the first call of this function reads the account and exits.
#[allow(clippy::exit, reason = "ends the child process")]
fn read_account(test: &str, environment: &[(&str, &str)]) -> String {
    const CHILD: &str = "READ_ACCOUNT";
    const RESULT: &str = "result of the child process: ";
    if std::env::var_os(CHILD).is_some() {
        let profile = std::env::var("PROFILE_OF_THE_SETTINGS").ok();
        let settings = AwsSettings {
            skip_credentials_validation: profile.is_some(),
            profile,
            ..settings()
        };
        let account = async {
            clouds_aws::connect("us-east-1", settings)
                .await
                .unwrap()
                .account()
                .await
        };
        match tokio::runtime::Runtime::new().unwrap().block_on(account) {
            Ok(account) => println!("{RESULT}account {account}"),
            Err(error) => println!("{RESULT}{error}"),
        }
        std::process::exit(0);
    }
    let home = tempfile::tempdir().unwrap();
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", &format!("connection::{test}"), "--nocapture"])
        .env_clear()
        .env(CHILD, "1")
        .env("HOME", home.path())
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .envs(environment.iter().copied())
        .output()
        .unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout);
    stdout
        .split_once(RESULT)
        .unwrap_or_else(|| panic!("`{test}` has not read the account: {output:?}"))
        .1
        .to_owned()
}

#[test]
fn uses_the_proxy_of_the_environment() {
    let (url, requests) = proxy();
    read_account(
        "uses_the_proxy_of_the_environment",
        &[
            ("HTTPS_PROXY", &url),
            ("AWS_ACCESS_KEY_ID", "a"),
            ("AWS_SECRET_ACCESS_KEY", "b"),
        ],
    );
    assert_eq!(
        requests.try_recv().unwrap(),
        "CONNECT sts.us-east-1.amazonaws.com:443"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn uses_the_proxy_of_the_settings() {
    let (url, requests) = proxy();
    let folder = tempfile::tempdir().unwrap();
    let keys = folder.path().join("credentials");
    std::fs::write(
        &keys,
        "[ops]\naws_access_key_id = a\naws_secret_access_key = b\n",
    )
    .unwrap();
    let settings = AwsSettings {
        http_proxy: Some(url),
        no_proxy: Some("example.com".to_owned()),
        profile: Some("ops".to_owned()),
        shared_credentials_files: vec![keys],
        ..settings()
    };
    let cloud = clouds_aws::connect("us-east-1", settings).await.unwrap();
    cloud.account().await.unwrap_err();
    assert_eq!(
        requests.try_recv().unwrap(),
        "CONNECT sts.us-east-1.amazonaws.com:443"
    );
}

#[test]
fn missing_credentials_list_the_searched_places() {
    let message = read_account("missing_credentials_list_the_searched_places", &[]);
    for text in [
        "no credentials for AWS",
        "AWS_ACCESS_KEY_ID",
        "~/.aws/credentials",
        "instance metadata service",
    ] {
        assert!(message.contains(text), "`{text}` is not in: {message}");
    }
}

#[test]
fn a_configured_profile_overrides_keys_in_the_environment() {
    let folder = tempfile::tempdir().unwrap();
    let keys = folder.path().join("credentials");
    std::fs::write(
        &keys,
        "[ops]\naws_access_key_id = a\naws_secret_access_key = b\naws_account_id = 111111111111\n",
    )
    .unwrap();
    let account = |profile: &str| {
        read_account(
            "a_configured_profile_overrides_keys_in_the_environment",
            &[
                ("PROFILE_OF_THE_SETTINGS", profile),
                ("AWS_SHARED_CREDENTIALS_FILE", keys.to_str().unwrap()),
                ("AWS_ACCESS_KEY_ID", "c"),
                ("AWS_SECRET_ACCESS_KEY", "d"),
                ("AWS_ACCOUNT_ID", "222222222222"),
            ],
        )
    };
    let message = account("ops");
    assert!(message.contains("account 111111111111"), "{message}");
    let message = account("absent");
    assert!(!message.contains("222222222222"), "{message}");
    assert!(
        message.contains("profile `absent` was not defined"),
        "{message}"
    );
    assert!(
        message.contains("- the profile `absent` in ~/.aws/config and ~/.aws/credentials"),
        "{message}"
    );
}

#[test]
fn a_profile_of_aws_login_has_credentials() {
    const SESSION: &str = "arn:aws:iam::333333333333:user/ops";
    let folder = tempfile::tempdir().unwrap();
    let config = folder.path().join("config");
    std::fs::write(
        &config,
        format!("[profile ops]\nlogin_session = {SESSION}\n"),
    )
    .unwrap();
    let token = serde_json::json!({
        "accessToken": {
            "accessKeyId": "a",
            "secretAccessKey": "b",
            "sessionToken": "c",
            "accountId": "333333333333",
            "expiresAt": "2999-01-01T00:00:00Z",
        },
        "tokenType": "aws_sigv4",
        "refreshToken": "only read after the expiry",
        "clientId": "arn:aws:signin:::devtools/same-device",
        "dpopKey": "only read after the expiry",
    });
    let cached = format!("{}.json", hex::encode(Sha256::digest(SESSION)));
    std::fs::write(folder.path().join(cached), token.to_string()).unwrap();
    let message = read_account(
        "a_profile_of_aws_login_has_credentials",
        &[
            ("PROFILE_OF_THE_SETTINGS", "ops"),
            ("AWS_CONFIG_FILE", config.to_str().unwrap()),
            ("AWS_LOGIN_CACHE_DIRECTORY", folder.path().to_str().unwrap()),
        ],
    );
    assert!(message.contains("account 333333333333"), "{message}");
}

#[tokio::test]
async fn invalid_settings_are_named() {
    let missing = AwsSettings {
        custom_ca_bundle: Some(PathBuf::from("/nonexistent.pem")),
        ..settings()
    };
    let wrong = AwsSettings {
        http_proxy: Some("socks5://127.0.0.1:1".to_owned()),
        ..settings()
    };
    for (settings, name) in [(missing, "custom_ca_bundle"), (wrong, "http_proxy")] {
        let error = clouds_aws::connect("us-east-1", settings)
            .await
            .err()
            .expect("an error");
        assert!(
            matches!(error, Error::Settings { setting, .. } if setting == name),
            "{error:?}"
        );
    }
}

/// Starts a server that closes the connection after each of its responses. Returns its URL and the
/// requests.
fn server(responses: [&'static str; 3]) -> (String, Receiver<Request>) {
    let (sender, requests) = mpsc::channel();
    let responses = Mutex::new(responses.into_iter());
    let address = test_server::serve(move |request| {
        sender.send(request.clone()).unwrap();
        Response::raw(responses.lock().unwrap().next().unwrap())
    });
    (format!("http://{address}"), requests)
}

#[tokio::test(flavor = "multi_thread")]
async fn continues_an_interrupted_download() {
    let (url, requests) = server([
        "HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n\
         <Error><Code>ServerSideEncryptionConfigurationNotFoundError</Code></Error>",
        "HTTP/1.1 200 OK\r\nconnection: close\r\netag: \"a\"\r\ncontent-length: 10\r\n\r\n0123",
        "HTTP/1.1 206 Partial Content\r\nconnection: close\r\ncontent-length: 6\r\n\r\n456789",
    ]);
    let folder = tempfile::tempdir().unwrap();
    let keys = folder.path().join("credentials");
    std::fs::write(
        &keys,
        "[ops]\naws_access_key_id = a\naws_secret_access_key = b\n",
    )
    .unwrap();
    let settings = AwsSettings {
        profile: Some("ops".to_owned()),
        shared_credentials_files: vec![keys],
        endpoints: [("s3".to_owned(), url)].into(),
        s3_use_path_style: true,
        ..settings()
    };
    let cloud = clouds_aws::connect("us-east-1", settings).await.unwrap();
    let mut download = cloud
        .bucket("snapshots", Some("123456789012"))
        .await
        .unwrap()
        .download("a.snapshot")
        .await
        .unwrap();
    let mut content = Vec::new();
    while let Some(part) = download.next().await.unwrap() {
        content.extend_from_slice(&part);
    }
    assert_eq!(content, b"0123456789");
    let resumed = requests.try_iter().nth(2).unwrap();
    assert_eq!(resumed.header("range"), Some("bytes=4-"));
    assert_eq!(resumed.header("if-match"), Some("\"a\""));
}

#[tokio::test]
async fn capabilities_match_the_accessors() {
    let cloud = clouds_aws::connect("us-east-1", settings()).await.unwrap();
    assert_eq!(clouds::capability_mismatches(&*cloud), Vec::<&str>::new());
}
