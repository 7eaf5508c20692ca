//! What the provider has stored outside the state, as `FORMAT/records/CLOUD` has it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clouds::ProviderType;
use sandbox::gcp::PROJECT;
use serde_json::{Value as Json, json};
use test_support::folders::files_below;
use test_support::stored::Format;

use super::deployment::Deployment;

const OBJECTS: &str = "objects.json";
const FILES: &str = "files";
/// The key of the IAM policy of Google's project, which the sandbox's documents leave out.
const POLICY: &str = "project/iamPolicy";

/// Prints the secrets on AWS, which the sandbox's inventory leaves out.
const AWS_SECRETS: &str = r#"
secrets = boto3.client("secretsmanager").list_secrets()["SecretList"]
describe = lambda secret: {"name": secret["Name"], "tags": {tag["Key"]: tag["Value"] for tag in secret["Tags"]}}
print(json.dumps({f"secret/{index}": describe(secret) for index, secret in enumerate(secrets)}))
"#;

#[derive(Clone, Default)]
pub(super) struct Records {
    /// The cloud's objects by `KIND/ID`. Those of DigitalOcean and Google Cloud are whole, as their
    /// APIs return them. Those of AWS and Docker have their name and their tags.
    pub(super) objects: BTreeMap<String, Json>,
    /// The raw content of the objects in buckets by `BUCKET/KEY`, of Google's secrets by
    /// `secrets/ID`, and of the inventory of existing machines by its paths.
    pub(super) files: BTreeMap<String, Vec<u8>>,
}

fn folder(format: &Format, cloud: ProviderType) -> PathBuf {
    format.folder.join("records").join(cloud.as_str())
}

fn read_files(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let entry = |file: PathBuf| {
        let key = file.strip_prefix(folder).unwrap().to_str().unwrap();
        (key.to_owned(), fs::read(&file).unwrap())
    };
    files_below(folder).into_iter().map(entry).collect()
}

fn write_files(folder: &Path, files: &BTreeMap<String, Vec<u8>>) {
    for (key, content) in files {
        let file = folder.join(key);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, content).unwrap();
    }
}

impl Records {
    /// Reads what a cloud has now.
    pub(super) async fn of(deployment: &Deployment) -> Self {
        let world = &deployment.world;
        let mut records = Self::default();
        match deployment.cloud {
            ProviderType::Aws | ProviderType::Docker => {
                for object in world.inventory().await.0 {
                    let description = json!({ "name": object.name, "tags": object.tags });
                    let id = object.id.replace('/', ":");
                    records
                        .objects
                        .insert(format!("{}/{id}", object.kind), description);
                }
                if deployment.cloud == ProviderType::Aws {
                    let secrets = world.run_boto3(AWS_SECRETS).await;
                    records
                        .objects
                        .append(&mut serde_json::from_str(&secrets).unwrap());
                }
            }
            ProviderType::DigitalOcean => {
                records.objects = world.digitalocean().documents();
                for bucket in records
                    .objects
                    .keys()
                    .filter_map(|key| key.strip_prefix("bucket/"))
                {
                    for (key, content) in world.digitalocean().objects(bucket).unwrap() {
                        records
                            .files
                            .insert(format!("{bucket}/{key}"), content.into());
                    }
                }
            }
            ProviderType::Gcp => {
                records.objects = world.gcp().documents();
                let path = format!("/v1/projects/{PROJECT}:getIamPolicy");
                let options = json!({ "options": { "requestedPolicyVersion": 3 } });
                let policy = world.gcp().call("POST", &path, &options).unwrap();
                records.objects.insert(POLICY.to_owned(), policy);
                for key in records
                    .objects
                    .keys()
                    .filter(|key| key.starts_with("secrets/"))
                {
                    let path = format!("/v1/projects/{PROJECT}/{key}/versions/latest:access");
                    // The secret of an anchor has no version.
                    if let Ok(version) = world.gcp().call("GET", &path, &Json::Null) {
                        let content = STANDARD.decode(version["payload"]["data"].as_str().unwrap());
                        records.files.insert(key.clone(), content.unwrap());
                    }
                }
            }
            ProviderType::Metal => records.files = read_files(&deployment.inventory()),
        }
        records
    }

    /// Puts the records into an empty cloud. Its nodes do not run.
    pub(super) fn restore(&self, deployment: &Deployment) {
        match deployment.cloud {
            ProviderType::Aws | ProviderType::Docker => {
                panic!("AWS and Docker choose the IDs of their objects, so none can be restored")
            }
            ProviderType::DigitalOcean => {
                let cloud = deployment.world.digitalocean();
                for (key, object) in &self.objects {
                    if let Some(bucket) = key.strip_prefix("bucket/") {
                        cloud.put_bucket(bucket, false);
                    }
                    cloud.put_document(key, object.clone()).unwrap();
                }
                for (path, content) in &self.files {
                    let (bucket, key) = path.split_once('/').unwrap();
                    cloud
                        .put_object(bucket, key, content.clone().into())
                        .unwrap();
                }
            }
            ProviderType::Gcp => {
                let cloud = deployment.world.gcp();
                let mut objects = self.objects.clone();
                let bindings = objects.remove(POLICY).unwrap()["bindings"].take();
                for (key, object) in objects {
                    cloud.put_document(&key, object);
                }
                let path = format!("/v1/projects/{PROJECT}:setIamPolicy");
                let policy = json!({ "policy": { "version": 3, "bindings": bindings } });
                cloud.call("POST", &path, &policy).unwrap();
                for (key, content) in &self.files {
                    let path = format!("/v1/projects/{PROJECT}/{key}:addVersion");
                    let version = json!({ "payload": { "data": STANDARD.encode(content) } });
                    cloud.call("POST", &path, &version).unwrap();
                }
            }
            ProviderType::Metal => write_files(&deployment.inventory(), &self.files),
        }
    }

    pub(super) fn frozen(format: &Format, cloud: ProviderType) -> Self {
        let folder = folder(format, cloud);
        let mut files = read_files(&folder);
        let objects = files.remove(OBJECTS).unwrap();
        let without_folder =
            |(path, content): (String, _)| (path[FILES.len() + 1..].to_owned(), content);
        Self {
            objects: serde_json::from_slice(&objects).unwrap(),
            files: files.into_iter().map(without_folder).collect(),
        }
    }

    pub(super) fn freeze(&self, format: &Format, cloud: ProviderType) {
        let folder = folder(format, cloud);
        fs::create_dir_all(&folder).unwrap();
        // One line for each object keeps the file small, and lets `grep` show whole objects.
        let line = |(key, object): (&String, &Json)| format!("\n{}: {object}", json!(key));
        let lines: Vec<String> = self.objects.iter().map(line).collect();
        fs::write(folder.join(OBJECTS), format!("{{{}\n}}\n", lines.join(","))).unwrap();
        write_files(&folder.join(FILES), &self.files);
    }
}

/// Returns `PATH = VALUE` for each value in a document, also inside of strings that are JSON
/// objects. The entries of a list share one path.
pub(super) fn fields(path: &str, document: &Json) -> Vec<String> {
    match document {
        Json::Null => Vec::new(),
        Json::Array(entries) => entries
            .iter()
            .flat_map(|entry| fields(path, entry))
            .collect(),
        Json::Object(entries) => (entries.iter())
            .flat_map(|(name, value)| fields(&format!("{path} {name}"), value))
            .collect(),
        Json::String(text) => match serde_json::from_str(text) {
            Ok(inner @ Json::Object(_)) => fields(path, &inner),
            _ => vec![format!("{path} = {text}")],
        },
        Json::Bool(_) | Json::Number(_) => vec![format!("{path} = {document}")],
    }
}
