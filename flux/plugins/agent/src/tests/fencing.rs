//! The heartbeats and the gates of two regions, with their real servers.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt as _;
use http::HeaderMap;
use inferadb_recovery::Stamp;
use inferadb_recovery::pods::Verdict;
use tempfile::TempDir;
use test_server::Response;

use super::played::{Pod, Program, expand};
use crate::context::client::Hangs;
use crate::fencing::epochs::{Answer, Claim, Epochs, GATEWAY_HEADER, HEADER};
use crate::fencing::gate::Gatekeeper;
use crate::fencing::heartbeat::Heartbeat;
use crate::http::{Server, serve};
use crate::status::Pages;

const REGIONS: [&str; 2] = ["nyc1", "sfo1"];

/// What decides who answers the public name.
#[derive(Default)]
struct Internet {
    is_open: [bool; 2],
    /// Otherwise DNS prefers the first open region, as Route 53 does.
    chosen: Option<usize>,
    is_cut_off: bool,
}

struct Region {
    name: &'static str,
    pod: Pod,
    folder: TempDir,
    pages: Pages,
    _servers: [Server; 2],
}

impl Region {
    fn new(name: &'static str, pod: Pod, folder: TempDir, internet: SocketAddr) -> Self {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let pages = Pages::new(pod.database(name));
        let (served, epochs) = (pages.clone(), Epochs(folder.path().into()));
        let status = serve(any, move |path, _| served.page(path)).unwrap();
        let exchange = serve(any, move |_, headers| epochs.answer(headers)).unwrap();
        for (variable, value) in [
            ("REGION", name.to_owned()),
            ("PUBLIC_URL", format!("http://{internet}/healthz")),
            (
                "INTERNET_URLS",
                format!("http://127.0.0.1:1 http://{internet}/other"),
            ),
            ("EPOCH_URL", format!("http://{}/epoch", exchange.address)),
            (
                "DATABASE_URL",
                format!("http://{}/database", status.address),
            ),
        ] {
            pod.machine.set(variable, value);
        }
        Self {
            name,
            pod,
            folder,
            pages,
            _servers: [status, exchange],
        }
    }

    fn epochs(&self) -> Epochs {
        Epochs(self.folder.path().into())
    }

    async fn beat(&self) -> anyhow::Result<()> {
        let heartbeat = Heartbeat {
            database: self.pod.database(self.name),
            region: self.name.parse().unwrap(),
            epochs: self.epochs(),
            health: self.pages.health.clone(),
        };
        heartbeat.round().await
    }

    /// Each round is in a new container, so the gate must remember everything in its file.
    async fn gate(&self) -> String {
        let memory = self.folder.path().join("gate");
        let keeper = Gatekeeper::new(&self.pod.context, memory).await.unwrap();
        keeper.round().await.unwrap();
        keeper
            .state
            .page("/state")
            .unwrap_or_default()
            .trim()
            .to_owned()
    }

    fn availability(&self) -> String {
        self.pages
            .page("/database")
            .unwrap_or_default()
            .replace('"', "")
    }

    fn get(&self, key: &str) -> Option<String> {
        self.pod.store(self.name).get(key)
    }

    fn tell(&self, claim: &str) -> Option<Verdict> {
        let mut headers = HeaderMap::new();
        headers.insert(HEADER, expand(claim).parse().unwrap());
        let answer: Answer = serde_json::from_str(&self.epochs().answer(&headers)?).unwrap();
        Some(answer.verdict)
    }
}

struct Regions {
    all: [Region; 2],
    internet: Arc<Mutex<Internet>>,
}

impl Regions {
    fn new(nyc1: &str, sfo1: &str) -> Self {
        let folders = [(); 2].map(|()| TempDir::new().unwrap());
        let epochs = folders.each_ref().map(|it| Epochs(it.path().into()));
        let internet = Arc::new(Mutex::new(Internet::default()));
        let state = Arc::clone(&internet);
        let address = test_server::serve(move |request| {
            let state = state.lock().unwrap();
            let server = state.chosen.or(state.is_open.iter().position(|it| *it));
            match (server, request.path.as_str()) {
                _ if state.is_cut_off => Response::disconnect(),
                (Some(server), "/epoch") => epochs[server]
                    .answer(&request.headers)
                    .map_or(Response::empty(404), |it| Response::new(200, it)),
                // An app may answer with 204.
                (Some(server), _) => {
                    Response::empty(204).with_header("inferadb-region", REGIONS[server])
                }
                (None, _) => Response::empty(503),
            }
        });
        let first = Pod::new(nyc1, sfo1);
        let second = Pod::beside(first.stores.clone());
        let [one, other] = folders;
        let all = [
            Region::new(REGIONS[0], first, one, address),
            Region::new(REGIONS[1], second, other, address),
        ];
        Self { all, internet }
    }

    async fn gate(&self, index: usize) -> String {
        let state = self.all[index].gate().await;
        self.internet.lock().unwrap().is_open[index] = state == "open";
        state
    }

    async fn round(&self, indexes: &[usize]) {
        for index in indexes {
            let _ = self.all[*index].beat().await;
            self.gate(*index).await;
        }
    }

    /// Runs a round of both regions after each pause, and returns the open gates.
    async fn open_after(&self, pauses: &[u64]) -> Vec<&str> {
        for seconds in pauses {
            self.all.iter().for_each(|it| it.pod.machine.pass(*seconds));
            self.round(&[1, 0]).await;
        }
        let is_open = self.internet.lock().unwrap().is_open;
        REGIONS
            .into_iter()
            .zip(is_open)
            .filter_map(|(name, it)| it.then_some(name))
            .collect()
    }

    fn set_down(&self, region: &str, is_down: bool) {
        self.all[0].pod.store(region).is_down = is_down;
    }
}

#[tokio::test]
async fn a_new_database_gets_one_random_identity() {
    let regions = Regions::new("region= secret=", "region= secret=");
    let [nyc1, sfo1] = &regions.all;
    regions.round(&[0, 1]).await;
    let stamp = |region: &Region| region.get("stamp").unwrap().parse::<Stamp>().unwrap();
    let first = stamp(nyc1);
    assert_eq!(first.epoch.to_string(), "0.nyc1");
    assert_ne!(first.identity, stamp(sfo1).identity);
    assert_ne!(nyc1.get("secret").unwrap(), sfo1.get("secret").unwrap());
    nyc1.pod.store("nyc1").version = 7;
    nyc1.beat().await.unwrap();
    assert_eq!(
        (stamp(nyc1), nyc1.get("version").unwrap()),
        (first, "7".to_owned())
    );

    // The other pod of the Deployment is faster.
    nyc1.pod.store("nyc1").add("stamp=");
    nyc1.pod.store("nyc1").meanwhile = "stamp=B.0.nyc1".to_owned();
    nyc1.beat().await.unwrap_err();
    assert_eq!(nyc1.get("stamp").unwrap(), expand("B.0.nyc1"));
}

#[tokio::test]
async fn only_the_unlocked_original_of_an_epoch_serves() {
    for (keys, availability, beats, offers) in [
        ("", "available", true, true),
        ("standby=1", "unconfirmed", true, true),
        ("source=typo standby=typo", "unconfirmed", true, true),
        ("operation=manual", "available", false, true),
        ("operation=drill", "available", false, true),
        ("operation=eyJ9", "locked", false, false),
        ("restored=1", "locked", false, false),
        ("lock=agents standby=1", "locked", false, true),
        ("fence=B.1.sfo1", "locked", false, true),
        ("stamp=A.1.sfo1", "locked", false, true),
        ("fence=typo", "locked", false, true),
    ] {
        let regions = Regions::new("stamp=A.1.nyc1", "");
        let nyc1 = &regions.all[0];
        nyc1.beat().await.unwrap();
        nyc1.pod.store("nyc1").add(&format!("heartbeat= {keys}"));
        assert_eq!(nyc1.beat().await.is_ok(), keys != "fence=typo");
        assert_eq!(nyc1.availability(), availability, "{keys}");
        assert_eq!(nyc1.get("heartbeat").is_some(), beats, "{keys}");
        assert_eq!(nyc1.tell("none").is_some(), offers, "{keys}");
        assert_eq!(nyc1.get("standby").is_some(), availability == "unconfirmed");
    }
}

#[tokio::test]
async fn no_heartbeat_follows_a_lock_or_the_start_of_a_command() {
    for change in ["lock=1", "operation=eyJ9", "stamp=A.2.sfo1"] {
        let regions = Regions::new("stamp=A.1.nyc1", "");
        let nyc1 = &regions.all[0];
        nyc1.pod.store("nyc1").meanwhile = change.to_owned();
        nyc1.beat().await.unwrap_err();
        assert_eq!(nyc1.get("heartbeat"), None, "{change}");
    }
}

#[tokio::test]
async fn a_standby_commits_nothing() {
    let regions = Regions::new("stamp=A.1.sfo1 lock=agents", "");
    let nyc1 = &regions.all[0];
    // Any commit would fail.
    nyc1.pod.store("nyc1").meanwhile = "stamp=A.2.sfo1".to_owned();
    nyc1.beat().await.unwrap();
}

#[tokio::test]
async fn the_gate_closes_while_a_call_of_the_client_library_hangs() {
    let regions = Regions::new("stamp=A.1.nyc1", "");
    let nyc1 = &regions.all[0];
    regions.round(&[0]).await;
    nyc1.pod.store("nyc1").hangs = true;
    let mut call = Box::pin(nyc1.beat());
    assert!((&mut call).now_or_never().is_none());
    for (seconds, gate, is_live) in [
        (29, "open", true),
        (1, "closed", true),
        (90, "closed", true),
        (1, "closed", false),
    ] {
        nyc1.pod.machine.pass(seconds);
        assert_eq!(regions.gate(0).await, gate);
        assert_eq!(nyc1.pages.page("/live").is_some(), is_live);
    }

    // A restart would not help a database that is down.
    nyc1.pod.store("nyc1").hangs = false;
    regions.set_down("nyc1", true);
    nyc1.beat().await.unwrap_err();
    assert!(nyc1.pages.page("/live").is_some());
    assert_eq!(nyc1.availability(), "unavailable");
}

#[tokio::test]
async fn only_a_lasting_hang_ends_a_process() {
    let pod = Pod::new("", "");
    let mut rounds = 0;
    let round = async || {
        rounds += 1;
        anyhow::ensure!(rounds != 10, "the database is down");
        Err(anyhow::Error::from(Hangs).context("cannot read"))
    };
    let error = pod
        .context
        .repeat("It", Duration::from_secs(10), round)
        .await;
    assert!(error.is::<Hangs>() && rounds == 10 + 13, "{rounds}");
}

#[tokio::test]
async fn a_gate_without_the_internet_keeps_its_state() {
    let regions = Regions::new("stamp=A.1.nyc1", "");
    regions.all[0].beat().await.unwrap();
    for (is_cut_off, expected) in [(true, ""), (false, "open"), (true, "open")] {
        regions.internet.lock().unwrap().is_cut_off = is_cut_off;
        assert_eq!(regions.gate(0).await, expected);
    }
    // Only the public name fails.
    let regions = Regions::new("stamp=A.1.nyc1", "");
    regions.all[0]
        .pod
        .machine
        .set("PUBLIC_URL", "http://127.0.0.1:1/healthz");
    assert_eq!(regions.open_after(&[0]).await, REGIONS[..1]);
}

#[tokio::test]
async fn a_gate_closes_while_nobody_can_reach_its_region() {
    let regions = Regions::new("stamp=A.1.nyc1 standby=1", "");
    let nyc1 = &regions.all[0];
    regions.set_down("sfo1", true);
    assert_eq!(regions.open_after(&[55; 7]).await, REGIONS[..1]);
    regions.internet.lock().unwrap().is_cut_off = true;
    let from_outside =
        HeaderMap::from_iter([(GATEWAY_HEADER.parse().unwrap(), "https".parse().unwrap())]);
    for _ in 0..3 {
        nyc1.epochs().answer(&from_outside).unwrap();
        assert_eq!(regions.open_after(&[55]).await, REGIONS[..1]);
    }
    assert_eq!(regions.open_after(&[55, 5]).await, [""; 0]);
}

#[tokio::test]
async fn a_gate_without_a_public_name_is_open() {
    let (pod, folder) = (Pod::new("", ""), TempDir::new().unwrap());
    let keeper = Gatekeeper::new(&pod.context, folder.path().join("gate"))
        .await
        .unwrap();
    assert_eq!(keeper.state.page("/metrics"), None);
    keeper.round().await.unwrap();
    // The tests of the alerts and dashboards read this snapshot.
    insta::assert_snapshot!("region-gate", keeper.state.page("/metrics").unwrap());
}

#[tokio::test]
async fn an_old_region_stays_locked_while_the_new_one_is_down() {
    let regions = Regions::new("stamp=A.1.nyc1 standby=1", "stamp=A.2.sfo1");
    let nyc1 = &regions.all[0];
    regions.round(&[1, 0, 0]).await;
    regions.set_down("sfo1", true);
    // Neither new pods nor an unlock by hand make it forget.
    for file in test_support::folders::entries(nyc1.folder.path()) {
        std::fs::remove_file(file).unwrap();
    }
    nyc1.pod.store("nyc1").add("lock=");
    for _ in 0..8 {
        assert_eq!(regions.open_after(&[55]).await, [""; 0]);
    }
    assert!(nyc1.pod.store("nyc1").is_locked());
    regions.set_down("sfo1", false);
    assert_eq!(regions.open_after(&[5]).await, ["sfo1"]);
}

#[tokio::test]
async fn the_lower_epoch_yields_whichever_region_dns_prefers() {
    for (nyc1, sfo1, loser) in [
        ("A.1.nyc1", "A.2.sfo1", 0),
        ("A.2.nyc1", "A.2.sfo1", 0),
        ("A.10.nyc1", "A.9.sfo1", 1),
    ] {
        for public in [0, 1] {
            let regions = Regions::new(&format!("stamp={nyc1}"), &format!("stamp={sfo1}"));
            regions.internet.lock().unwrap().chosen = Some(public);
            regions.all[1].beat().await.unwrap();
            regions.round(&[0, 1, loser]).await;
            assert_eq!(regions.open_after(&[]).await, [REGIONS[1 - loser]]);
            let is_locked = REGIONS.map(|it| regions.all[0].pod.store(it).is_locked());
            assert!(is_locked[loser] && !is_locked[1 - loser]);
        }
    }
}

#[tokio::test]
async fn a_new_database_that_has_seen_the_data_never_takes_the_traffic() {
    // The gate can start before its database does.
    for has_database in [true, false] {
        let regions = Regions::new("stamp=B.0.nyc1 secret=other", "stamp=A.102.sfo1");
        regions.set_down("nyc1", !has_database);
        regions.round(&[1, 0]).await;
        regions.set_down("nyc1", false);
        regions.set_down("sfo1", true);
        assert_eq!(regions.open_after(&[20, 40, 1000]).await, [""; 0]);
        regions.set_down("sfo1", false);
        assert_eq!(regions.open_after(&[20]).await, ["sfo1"]);

        // A restore raises its counter.
        regions.all[0].pod.store("nyc1").add("stamp=A.103.nyc1");
        regions.set_down("sfo1", true);
        assert_eq!(regions.open_after(&[20, 40, 120]).await, ["nyc1"]);
    }
}

#[tokio::test]
async fn the_data_does_not_yield_to_a_new_database_that_was_first() {
    let regions = Regions::new("stamp=B.0.nyc1 secret=other", "stamp=A.102.sfo1");
    regions.round(&[0]).await;
    assert_eq!(regions.open_after(&[0]).await, REGIONS);
    regions.internet.lock().unwrap().chosen = Some(1);
    regions.round(&[0]).await;
    regions.internet.lock().unwrap().chosen = None;
    assert_eq!(regions.open_after(&[1000]).await, ["sfo1"]);
}

#[tokio::test]
async fn of_two_new_databases_the_one_that_serves_wins() {
    let regions = Regions::new("stamp=B.0.nyc1 secret=other", "stamp=A.0.sfo1");
    assert_eq!(regions.open_after(&[0]).await, ["sfo1"]);
    regions.set_down("sfo1", true);
    assert_eq!(regions.open_after(&[20, 40, 40]).await, ["nyc1"]);
}

#[tokio::test]
async fn only_a_copy_of_the_data_can_lock_a_region() {
    let regions = Regions::new("stamp=A.2.nyc1", "");
    let nyc1 = &regions.all[0];
    nyc1.beat().await.unwrap();
    let sign = |stamp, secret| Claim::sign(expand(stamp).parse().unwrap(), secret).to_string();
    let secret = "secret-of-the-data";
    let own = sign("A.2.nyc1", secret);
    for claim in [
        "A.3.sfo1",
        "A.3.sfo1.",
        &own.replace("2.nyc1", "3.sfo1"),
        &sign("A.3.sfo1", "guess"),
        &sign("A.3.sfo1", ""),
        &sign("B.3.sfo1", secret),
        &sign("A.3.sfo1", secret).replace("sfo1", "../x"),
        &own,
    ] {
        assert_eq!(nyc1.tell(claim), Some(Verdict::Unknown), "{claim}");
    }
    nyc1.beat().await.unwrap();
    assert!(!nyc1.pod.store("nyc1").is_locked());

    // The agents of a standby check that the lock is still theirs.
    nyc1.pod.store("nyc1").add("lock=agents");
    assert_eq!(nyc1.tell(&sign("A.3.sfo1", secret)), Some(Verdict::Newer));
    nyc1.beat().await.unwrap();
    assert_eq!(nyc1.get("fence").unwrap(), expand("A.3.sfo1"));
    assert_eq!(nyc1.get("lock").unwrap(), "agents");
}

#[tokio::test]
async fn the_pods_only_activate_their_own_complete_restore() {
    for (keys, status, meanwhile, is_activated) in [
        ("", "restore-1  State: completed", "", true),
        ("", "restore-1  State: aborted", "", false),
        ("", "restore-10  State: completed", "", false),
        ("fence=A.2.sfo1", "restore-1  State: completed", "", false),
        ("", "restore-1  State: completed", "lease=other", false),
        ("", "restore-1  State: completed", "finish=", false),
    ] {
        let keys = format!("stamp=A.1.sfo1 operation=eyJ9 finish=restore-1.4 standby=1 {keys}");
        let regions = Regions::new(&keys, "");
        let nyc1 = &regions.all[0];
        let line = format!("Tag: {status}  Blocks: 10/10  LastError: None");
        nyc1.pod
            .machine
            .play(move |_| Program::Prints(line.clone()));
        nyc1.pod.store("nyc1").meanwhile = meanwhile.to_owned();
        assert_eq!(nyc1.beat().await.is_ok(), meanwhile.is_empty());
        let stamp = if is_activated { "A.4.nyc1" } else { "A.1.sfo1" };
        assert_eq!(
            nyc1.get("stamp").unwrap(),
            expand(stamp),
            "{keys}: {status}"
        );
        if is_activated {
            nyc1.beat().await.unwrap();
            assert_eq!(nyc1.availability(), "available");
            assert!(nyc1.get("unreported").is_some() && nyc1.get("finish").is_none());
        }
    }
}
