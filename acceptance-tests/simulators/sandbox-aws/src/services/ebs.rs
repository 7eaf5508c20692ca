//! The EBS direct APIs, which write snapshots (EBS user guide, "Use EBS direct APIs to access the
//! contents of an EBS snapshot").

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderValue, StatusCode};
use sandbox_core::image_factory::disk::BLOCK_SIZE;
use sandbox_core::ledger::Ticket;
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use super::ec2::tags;
use crate::cloud::{Cloud, caller};
use crate::moto::Caller;
use crate::state::snapshots::Snapshot;
use crate::wire::request::{Request, digest};
use crate::wire::response::{AwsError, Response};

/// Time from the completion until the snapshot is `completed`.
const COMPLETION: Duration = Duration::from_millis(300);

fn invalid(message: impl Into<String>) -> AwsError {
    AwsError::new("ValidationException", message)
}

fn json_response(status: StatusCode, body: &Json) -> Response {
    Response {
        status,
        ..Response::json(body)
    }
}

pub(crate) async fn execute(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    match request.action.as_str() {
        "StartSnapshot" => start(cloud, request, account, ticket).await,
        "PutSnapshotBlock" => put(cloud, request, account),
        "CompleteSnapshot" => complete(cloud, request, account),
        other => Err(AwsError::new(
            "UnknownOperationException",
            format!("the sandbox does not have `{other}`"),
        )),
    }
}

/// Creates a snapshot in moto, which stores the tags, and returns its ID.
async fn create_in_moto(cloud: &Cloud, caller: Caller<'_>) -> Result<String, AwsError> {
    let zone = format!("{}a", caller.region);
    let volume = cloud
        .moto
        .ec2(
            caller,
            "CreateVolume",
            &[("Size", "1"), ("AvailabilityZone", &zone)],
        )
        .await?;
    let volume = [("VolumeId", volume.text_of("volumeId"))];
    let snapshot = cloud.moto.ec2(caller, "CreateSnapshot", &volume).await?;
    cloud.moto.ec2(caller, "DeleteVolume", &volume).await?;
    Ok(snapshot.text_of("snapshotId").to_owned())
}

async fn start(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    ticket: &Ticket,
) -> Result<Response, AwsError> {
    let body: Json =
        serde_json::from_slice(&request.body).map_err(|error| invalid(error.to_string()))?;
    let text = |key: &str| body[key].as_str().unwrap_or_default().to_owned();
    let volume_size = body["VolumeSize"]
        .as_u64()
        .filter(|size| (1..=65_536).contains(size));
    let volume_size = volume_size.ok_or_else(|| invalid("The volume size is invalid"))?;
    if text("Description").len() > 255 || text("ClientToken").len() > 255 {
        return Err(invalid("A parameter is longer than 255 characters"));
    }
    let new_tags: BTreeMap<String, String> = body["Tags"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|tag| {
            (
                tag["Key"].as_str().unwrap_or_default().to_owned(),
                tag["Value"].as_str().unwrap_or_default().to_owned(),
            )
        })
        .collect();
    tags::check_tags(new_tags.iter())?;
    // EC2 accepts 256 characters (`TagValue` in the API models of both).
    if new_tags.values().any(|value| value.chars().count() > 255) {
        return Err(invalid("A tag value is longer than 255 characters"));
    }
    let token = (text("ClientToken"), digest(&request.body));
    let used = cloud
        .state()
        .snapshots
        .iter()
        .find(|(_, snapshot)| snapshot.token.0 == token.0)
        .map(|(id, it)| (id.clone(), it.token.1.clone()));
    let encrypted = cloud.config.encrypts_disks;
    let id = match used {
        Some((id, hash)) if hash == token.1 => id,
        Some(_) => {
            let message =
                "The request uses the same client token as a previous, but non-identical request";
            return Err(
                AwsError::new("ConflictException", message).with_status(StatusCode::CONFLICT)
            );
        }
        None => {
            let id = create_in_moto(cloud, caller(request, account)).await?;
            tags::set(cloud, caller(request, account), &id, &new_tags).await?;
            let mut state = cloud.state();
            state
                .regions
                .insert((account.to_owned(), request.region.clone()));
            state.record_created(
                "StartSnapshot",
                &id,
                Instant::now() + cloud.config.timing.visible_after,
            );
            let snapshot = Snapshot {
                account: account.to_owned(),
                region: request.region.clone(),
                description: text("Description"),
                volume_size,
                encrypted,
                token,
                blocks: BTreeMap::new(),
                completed_from: None,
            };
            state.snapshots.insert(id.clone(), snapshot);
            id
        }
    };
    ticket.note("ResourceId", id.clone());
    let mut response = json!({
        "SnapshotId": id, "Status": "pending", "VolumeSize": volume_size, "BlockSize": BLOCK_SIZE, "OwnerId": account,
        "Description": text("Description"), "StartTime": 1_767_225_600,
    });
    if encrypted {
        response["KmsKeyArn"] =
            format!("arn:aws:kms:{}:{account}:key/sandbox", request.region).into();
    }
    Ok(json_response(StatusCode::CREATED, &response))
}

/// Returns a header of a request.
fn header<'a>(request: &'a Request, name: &str) -> &'a str {
    request
        .headers
        .get(name)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
}

/// Calls the function with a snapshot that can be written.
fn with_pending<T>(
    cloud: &Cloud,
    request: &Request,
    account: &str,
    id: &str,
    change: impl FnOnce(&mut Snapshot) -> Result<T, AwsError>,
) -> Result<T, AwsError> {
    let mut state = cloud.state();
    let snapshot = state
        .snapshots
        .get_mut(id)
        .filter(|it| it.account == account && it.region == request.region);
    let snapshot = snapshot.ok_or_else(|| {
        AwsError::new(
            "ResourceNotFoundException",
            format!("The snapshot '{id}' does not exist."),
        )
        .with_status(StatusCode::NOT_FOUND)
    })?;
    if snapshot.completed_from.is_some() {
        return Err(invalid(format!("The snapshot '{id}' is not pending")));
    }
    change(snapshot)
}

fn put(cloud: &Cloud, request: &Request, account: &str) -> Result<Response, AwsError> {
    let parts: Vec<&str> = request.target.trim_start_matches('/').split('/').collect();
    let id = parts[1];
    let index = parts[3].split('?').next().unwrap_or_default();
    let index: usize = index
        .parse()
        .map_err(|_| invalid("The block index is invalid"))?;
    if header(request, "x-amz-data-length") != BLOCK_SIZE.to_string()
        || request.body.len() != BLOCK_SIZE
    {
        return Err(invalid(format!(
            "Blocks must have {BLOCK_SIZE} bytes, not {}",
            request.body.len()
        )));
    }
    let checksum = STANDARD.encode(Sha256::digest(&request.body));
    if header(request, "x-amz-checksum-algorithm") != "SHA256"
        || header(request, "x-amz-checksum") != checksum
    {
        return Err(invalid("The checksum does not match the data"));
    }
    with_pending(cloud, request, account, id, |snapshot| {
        if (index + 1) as u64 * BLOCK_SIZE as u64 > snapshot.volume_size << 30 {
            return Err(invalid(format!("Block {index} is not in the volume")));
        }
        snapshot.blocks.insert(index, request.body.clone());
        Ok(())
    })?;
    let mut response = json_response(StatusCode::CREATED, &json!({}));
    response.headers.insert(
        "x-amz-checksum-algorithm",
        HeaderValue::from_static("SHA256"),
    );
    Ok(response)
}

fn complete(cloud: &Cloud, request: &Request, account: &str) -> Result<Response, AwsError> {
    let id = request
        .target
        .rsplit('/')
        .next()
        .unwrap_or_default()
        .split('?')
        .next()
        .unwrap_or_default();
    with_pending(cloud, request, account, id, |snapshot| {
        let count = snapshot.blocks.len();
        if header(request, "x-amz-changedblockscount") != count.to_string() {
            return Err(invalid(format!("The snapshot has {count} written blocks")));
        }
        let mut aggregated = Sha256::new();
        for block in snapshot.blocks.values() {
            aggregated.update(Sha256::digest(block));
        }
        let checksum = header(request, "x-amz-checksum");
        if !checksum.is_empty()
            && (checksum != STANDARD.encode(aggregated.finalize())
                || header(request, "x-amz-checksum-aggregation-method") != "LINEAR")
        {
            return Err(invalid("The checksum does not match the written blocks"));
        }
        snapshot.completed_from = Some(Instant::now() + COMPLETION);
        Ok(())
    })?;
    Ok(json_response(
        StatusCode::ACCEPTED,
        &json!({ "Status": "pending" }),
    ))
}
