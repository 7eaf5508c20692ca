//! Asks the public name and the heartbeat every five seconds, and serves what [`Gate::decide`] says.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::future::join_all;
use inferadb_recovery::pods::{Availability, Gate, Peer, Public, Reason, Sight, Verdict};
use reqwest::{Client, Url};

use super::epochs::{self, Answer, Claim};
use crate::context::{Context, files};
use crate::http::{cluster_client, exposition, fetch, internet_client, serve};

const PAUSE: Duration = Duration::from_secs(5);
/// The header with which each gateway names its region.
const REGION_HEADER: &str = "inferadb-region";

pub(crate) async fn run(context: &Context, listen: SocketAddr, memory: PathBuf) -> Result<()> {
    let keeper = Gatekeeper::new(context, memory).await?;
    let state = keeper.state.clone();
    let _server = serve(listen, move |path, _| state.page(path))?;
    Err(context
        .repeat("The gate", PAUSE, async || keeper.round().await)
        .await)
}

/// The gate, and why it has its state.
#[derive(Clone)]
pub(crate) struct State(Arc<Mutex<(Gate, Option<Reason>)>>);

impl State {
    fn get(&self) -> MutexGuard<'_, (Gate, Option<Reason>)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// There is no page until the gate has decided.
    pub(crate) fn page(&self, path: &str) -> Option<String> {
        let (gate, reason) = *self.get();
        let is_open = gate.is_open()?;
        let is_outdated = reason == Some(Reason::HigherEpoch);
        match path {
            "/state" => Some(if is_open { "open\n" } else { "closed\n" }.to_owned()),
            "/metrics" => exposition(&[
                (
                    "region_gate_open",
                    "Whether clients may be ready.",
                    is_open.into(),
                ),
                (
                    "region_gate_outdated",
                    "Whether another region proves a higher epoch.",
                    is_outdated.into(),
                ),
            ])
            .ok(),
            _ => None,
        }
    }
}

pub(crate) struct Gatekeeper<'a> {
    context: &'a Context,
    /// `None` without a public name. Such a gate is always open.
    scout: Option<Scout>,
    /// A file in which the gate outlives its container.
    memory: PathBuf,
    pub(crate) state: State,
}

impl<'a> Gatekeeper<'a> {
    pub(crate) async fn new(context: &'a Context, memory: PathBuf) -> Result<Self> {
        let gate = match files::read(&memory).await? {
            Some(text) => serde_json::from_str(&text)
                .with_context(|| format!("cannot read {}. Delete the pod", memory.display()))?,
            None => Gate::default(),
        };
        Ok(Self {
            context,
            scout: Scout::new(context)?,
            memory,
            state: State(Arc::new(Mutex::new((gate, None)))),
        })
    }

    pub(crate) async fn round(&self) -> Result<()> {
        let sight = match &self.scout {
            Some(scout) => scout.look().await,
            None => Sight {
                public: Public::NoOtherRegion,
                stamp: None,
                database: Some(Availability::Available),
            },
        };
        let (old, old_reason) = *self.state.get();
        let mut gate = old;
        let reason = gate.decide(&sight, self.context.host.now());
        *self.state.get() = (gate, Some(reason));
        if (old.is_open(), old_reason) != (gate.is_open(), Some(reason)) {
            self.context.host.print(&describe(gate, reason, &sight));
        }
        files::publish(&self.memory, &serde_json::to_string(&gate)?).await
    }
}

fn describe(gate: Gate, reason: Reason, sight: &Sight) -> String {
    let other = match sight.public {
        Public::Other(Peer {
            region: Some(region),
            ..
        }) => region.to_string(),
        _ => "another region".to_owned(),
    };
    let reason = match reason {
        Reason::HigherEpoch => &format!("{other} has a higher epoch"),
        Reason::OtherRegionServes => &format!("{other} serves the public name"),
        Reason::OtherRegionHasServed => {
            "another region has served the public name within the last minute"
        }
        Reason::OtherData => {
            "another region has served other data, and this database is new or does not answer"
        }
        Reason::Locked => "the database is locked",
        Reason::Unavailable => "the database is unavailable",
        Reason::CutOff => "the internet is unreachable",
        Reason::Isolated => "the region is isolated, and the standby may have been promoted",
        Reason::Unconfirmed => "the standby has not confirmed that it was not promoted",
        Reason::Free => "no region with newer or unrelated data serves the public name",
    };
    match gate.is_open() {
        Some(true) => format!("The gate is open: {reason}."),
        Some(false) => format!("The gate is closed: {reason}."),
        None => format!("Waiting: {reason}."),
    }
}

/// Makes the requests of a round.
struct Scout {
    inside: Client,
    outside: Client,
    region: String,
    public: Url,
    /// The exchange of epochs behind the public name.
    public_epoch: Url,
    own_epoch: Url,
    database: Url,
    /// If none of them answers either, the region is cut off.
    internet: Vec<Url>,
}

impl Scout {
    fn new(context: &Context) -> Result<Option<Self>> {
        let parse = |text: &str| Url::parse(text).with_context(|| format!("`{text}` is no URL"));
        let Some(public) = context.host.variable("PUBLIC_URL") else {
            return Ok(None);
        };
        let public = parse(&public)?;
        let verification = context.host.variable("VERIFY_CERTIFICATE");
        let internet = context.require("INTERNET_URLS")?;
        Ok(Some(Self {
            inside: cluster_client()?,
            outside: internet_client(verification.as_deref() != Some("false"))?,
            region: context.region()?.to_string(),
            public_epoch: public.join("epoch")?,
            public,
            own_epoch: parse(&context.require("EPOCH_URL")?)?,
            database: parse(&context.require("DATABASE_URL")?)?,
            internet: internet
                .split_whitespace()
                .map(parse)
                .collect::<Result<_>>()?,
        }))
    }

    async fn look(&self) -> Sight {
        let (response, own) = tokio::join!(
            self.outside.get(self.public.clone()).send(),
            exchange(&self.inside, &self.own_epoch, None)
        );
        // Without an answer, nothing shows that the region is isolated.
        let is_reachable = own.as_ref().is_none_or(|answer| answer.is_reachable);
        let own = own.map(|answer| answer.claim);
        let public = match response {
            Ok(response) => match response.headers().get(REGION_HEADER) {
                Some(region) if *region != self.region && !region.is_empty() => {
                    let region = region.to_str().ok().and_then(|it| it.parse().ok());
                    let (stamp, verdict) = self.compare(own.as_ref()).await.unzip();
                    Public::Other(Peer {
                        region,
                        serves: response.status().is_success(),
                        stamp,
                        verdict: verdict.unwrap_or(Verdict::Unknown),
                    })
                }
                _ => Public::NoOtherRegion,
            },
            Err(_) if self.has_internet().await => Public::NoOtherRegion,
            Err(_) => Public::CutOff { is_reachable },
        };
        Sight {
            public,
            stamp: own.map(|claim| claim.stamp),
            // Last, so that it is not older than the other answers.
            database: self.availability().await,
        }
    }

    /// Both regions learn the other's epoch, whichever of them DNS prefers. The gate only carries
    /// the signed stamps.
    async fn compare(&self, own: Option<&Claim>) -> Option<(inferadb_recovery::Stamp, Verdict)> {
        let other = exchange(&self.outside, &self.public_epoch, own)
            .await?
            .claim;
        let answer = exchange(&self.inside, &self.own_epoch, Some(&other)).await;
        let verdict = answer.map_or(Verdict::Unknown, |answer| answer.verdict);
        Some((other.stamp, verdict))
    }

    async fn has_internet(&self) -> bool {
        let requests = self.internet.iter().cloned();
        let responses = join_all(requests.map(|url| self.outside.get(url).send())).await;
        responses.iter().any(Result::is_ok)
    }

    async fn availability(&self) -> Option<Availability> {
        let first = self.ask_heartbeat(self.database.clone()).await?;
        if first != Availability::Unavailable {
            return Some(first);
        }
        // One pod that is cut off must not take the region offline.
        let answers = join_all(self.heartbeats().await.map(|url| self.ask_heartbeat(url))).await;
        let other = answers.into_iter().flatten().find(|it| *it != first);
        Some(other.unwrap_or(first))
    }

    /// Returns the URL of each pod behind the headless Service.
    async fn heartbeats(&self) -> impl Iterator<Item = Url> {
        let service = (self.database.host_str().unwrap_or_default(), 0);
        let lookup = tokio::time::timeout(PAUSE, tokio::net::lookup_host(service)).await;
        let addresses = lookup.into_iter().flatten().flatten();
        addresses.filter_map(|address| {
            let mut url = self.database.clone();
            url.set_ip_host(address.ip()).ok().map(|()| url)
        })
    }

    async fn ask_heartbeat(&self, url: Url) -> Option<Availability> {
        serde_json::from_str(&fetch(self.inside.get(url)).await.ok()?).ok()
    }
}

async fn exchange(client: &Client, url: &Url, claim: Option<&Claim>) -> Option<Answer> {
    let mut request = client.get(url.clone());
    if let Some(claim) = claim {
        request = request.header(epochs::HEADER, claim.to_string());
    }
    serde_json::from_str(&fetch(request).await.ok()?).ok()
}
