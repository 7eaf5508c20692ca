//! Replaces the provider's binary and the cloud behind it, for the tests of the plugin. The
//! acceptance tests cover the real one.
//!
//! A test links to this program, and puts files next to the link:
//!
//! | file | content |
//! | --- | --- |
//! | `calls` | a line with the arguments and the request of each run |
//! | `version` | the provider's version, if it is not the plugin's |
//! | `account`, `CLUSTER.health`, `CLUSTER.merged`, `REGION.ingress` | an answer as JSON |
//! | `CLUSTER.kubeconfig` | the kubeconfig |
//! | `account.problems`, `CLUSTER.problems` | why requests fail, as JSON |
//! | `CLUSTER.error`, `record.error` | the last words of a crash |
//! | `CLUSTER.hangs` | nothing: requests get no reply |
//! | `import-id` | the ID of the finished resource that every create conflicts with |
//! | `keys` | the keys for buckets that were created, as JSON |
//! | `record` | the last DNS record that was set |
//! | `store/KEY` | a secret |
//! | `meanwhile` | what someone else stores just before the next update of a secret |

#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "the output of the program"
)]

use std::error::Error;
use std::hash::{DefaultHasher, Hasher as _};
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;
use std::{env, fs};

use clouds::{BucketKey, StoredSecret};
use provider_requests::account::AccountRequest;
use provider_requests::cluster::ClusterRequest;
use provider_requests::general::GeneralRequest;
use provider_requests::home::{HomeRequest, SetRecord};
use provider_requests::secrets::SecretsRequest;
use provider_requests::{
    ARGUMENTS, MISMATCH_EXIT_CODE, Message, NewKey, Problem, ProblemKind, Reply, Request as _,
    VERSION,
};
use serde::de::DeserializeOwned;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> ExitCode {
    run().unwrap_or_else(|error| {
        eprintln!("{error}");
        ExitCode::FAILURE
    })
}

fn run() -> Result<ExitCode> {
    let link = env::args().next().unwrap_or_default();
    env::set_current_dir(Path::new(&link).parent().ok_or("the link has no folder")?)?;
    let arguments: Vec<String> = env::args().skip(1).collect();
    let version = read("version").unwrap_or_else(|| VERSION.to_owned());
    let message = Message::decode(&version, &io::read_to_string(io::stdin())?);
    let Some(message) = message.filter(|_| arguments == ARGUMENTS) else {
        return Ok(MISMATCH_EXIT_CODE.into());
    };
    let mut calls = fs::File::options()
        .create(true)
        .append(true)
        .open("calls")?;
    calls.write_all(format!("{arguments:?} {message:?}\n").as_bytes())?;
    print!("{}", *answer(&message)?.into_output()?);
    Ok(ExitCode::SUCCESS)
}

fn answer(message: &Message) -> Result<Reply> {
    Ok(match message {
        Message::General((), GeneralRequest::CheckVersion(it)) => it.reply(()),
        Message::General((), GeneralRequest::CheckConfigs(it)) => it.reply(Vec::new()),
        Message::General((), GeneralRequest::FindImportId(it)) => it.reply(read("import-id")),
        Message::General((), GeneralRequest::RemoveContexts(it)) => {
            it.reply(parse("contexts")?.unwrap_or_default())
        }
        Message::Account(_, AccountRequest::DescribeAccount(it)) => {
            if let Some(problems) = parse("account.problems")? {
                return Ok(Reply::failure(problems));
            }
            it.reply(parse("account")?.ok_or("the test has no account")?)
        }
        Message::Account(_, AccountRequest::ListVolumes(it)) => it.reply(Vec::new()),
        Message::Account(_, AccountRequest::StoreObject(it)) => it.reply(()),
        Message::Cluster(id, request) => cluster(id, request)?,
        Message::Secrets(_, request) => secrets(request)?,
        Message::Home(_, HomeRequest::GetIngress(it)) => {
            it.reply(parse(&format!("{}.ingress", it.region))?)
        }
        Message::Home(_, HomeRequest::ListBuckets(it)) => it.reply(Vec::new()),
        Message::Home(_, HomeRequest::ListKeys(it)) => it.reply(parse("keys")?.unwrap_or_default()),
        Message::Home(_, HomeRequest::CreateKey(it)) => {
            let mut keys: Vec<BucketKey> = parse("keys")?.unwrap_or_default();
            let id = format!("KEY{}", keys.len());
            keys.push(BucketKey {
                id: id.clone(),
                name: it.name.clone(),
                grants: it.grants.clone(),
            });
            fs::write("keys", serde_json::to_string(&keys)?)?;
            it.reply(NewKey {
                id,
                secret: "planted-bucket-key".to_owned().into(),
            })
        }
        Message::Home(_, HomeRequest::GetRecord(it)) => it.reply(Vec::new()),
        Message::Home(_, HomeRequest::CopyState(it)) => it.reply(()),
        Message::Home(location, HomeRequest::SetRecord(it)) => {
            crash_if_asked("record")?;
            let SetRecord {
                zone,
                name,
                address,
            } = it;
            let address = address.map_or_default(|it| it.to_string());
            fs::write("record", format!("{location} {zone} {name} {address}\n"))?;
            it.reply(())
        }
        _ => return Err(format!("only the real provider answers {message:?}").into()),
    })
}

fn cluster(id: &str, request: &ClusterRequest) -> Result<Reply> {
    let name = last_part(id);
    let file = |extension| format!("{name}.{extension}");
    if fs::exists(file("hangs"))? {
        std::thread::sleep(Duration::from_mins(10));
    }
    crash_if_asked(name)?;
    if let Some(problems) = parse(&file("problems"))? {
        return Ok(Reply::failure(problems));
    }
    let reply = match request {
        ClusterRequest::IssueKubeconfig(it) => {
            read(&file("kubeconfig")).map(|text| it.reply(text.into()))
        }
        ClusterRequest::MergeKubeconfig(it) => {
            parse(&file("merged"))?.map(|answer| it.reply(answer))
        }
        ClusterRequest::MergeTalosconfig(it) => {
            parse(&file("merged"))?.map(|answer| it.reply(answer))
        }
        ClusterRequest::Inspect(it) => parse(&file("inspection"))?.map(|answer| it.reply(answer)),
        ClusterRequest::CheckHealth(it) => parse(&file("health"))?.map(|answer| it.reply(answer)),
    };
    Ok(reply.unwrap_or_else(|| {
        Reply::failure(vec![Problem {
            kind: ProblemKind::MissingCluster,
            summary: format!("Cluster `{id}` does not exist"),
            detail: String::new(),
        }])
    }))
}

fn secrets(request: &SecretsRequest) -> Result<Reply> {
    let file = |name| format!("store/{}", last_part(name));
    Ok(match request {
        SecretsRequest::ListSecrets(it) => {
            let mut secrets = Vec::new();
            for entry in fs::read_dir("store").into_iter().flatten() {
                let entry = entry?;
                secrets.push(StoredSecret {
                    name: format!("{}{}", it.prefix, entry.file_name().display()),
                    changed: Some(entry.metadata()?.modified()?),
                });
            }
            secrets.sort_by(|a, b| a.name.cmp(&b.name));
            it.reply(secrets)
        }
        SecretsRequest::GetSecret(it) => it.reply(read(&file(&it.name)).map(Into::into)),
        SecretsRequest::GetVersion(it) => it.reply(version(&file(&it.name))),
        SecretsRequest::CreateSecret(it) => {
            let is_new = !fs::exists(file(&it.name))?;
            if is_new {
                fs::write(file(&it.name), it.value.expose())?;
            }
            it.reply(is_new)
        }
        SecretsRequest::PutSecret(it) => {
            let file = file(&it.name);
            if fs::exists("meanwhile")? {
                fs::rename("meanwhile", &file)?;
            }
            if version(&file).as_ref() != Some(&it.replaces) {
                return Ok(it.reply(None));
            }
            // The tests' controllers read the store at any time.
            fs::write("store.new", it.value.expose())?;
            fs::rename("store.new", &file)?;
            it.reply(version(&file))
        }
        SecretsRequest::ReplicateSecret(it) => it.reply(()),
        SecretsRequest::PromoteSecret(it) => it.reply(()),
    })
}

fn version(file: &str) -> Option<String> {
    let mut hasher = DefaultHasher::new();
    hasher.write(read(file)?.as_bytes());
    Some(hasher.finish().to_string())
}

fn crash_if_asked(subject: &str) -> Result<()> {
    read(&format!("{subject}.error")).map_or(Ok(()), |text| Err(text.into()))
}

fn last_part(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

fn read(file: &str) -> Option<String> {
    fs::read_to_string(file).ok()
}

fn parse<T: DeserializeOwned>(file: &str) -> Result<Option<T>> {
    Ok(read(file)
        .map(|text| serde_json::from_str(&text))
        .transpose()?)
}
