//! The pod of the DR agents, and the age of a copy.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use inferadb_agent_protocol::State;
use simple_dns::rdata::RData;
use simple_dns::{CLASS, Packet, ResourceRecord};
use tempfile::TempDir;
use test_server::Response;

use super::played::{Pod, Program};
use crate::http::cluster_client;
use crate::replication::check;
use crate::replication::cluster_files::Discovery;
use crate::replication::folder::{DESTINATION, Folder, HOSTS, LOCAL, REMOTE, SOURCE};

const ACTIVE: &str = "stamp=A.1.nyc1 copy=1";
const STANDBY: &str = "stamp=A.1.nyc1 source=A.1.nyc1 lock=agents replication_id=id recovery=1";

/// The pod in sfo1.
struct Standby {
    pod: Pod,
    folder: Folder,
    _root: TempDir,
}

impl Standby {
    fn new(active: &str, own: &str) -> Self {
        let root = TempDir::new().unwrap();
        fs::write(root.path().join(LOCAL), "sfo1:a@b:1").unwrap();
        fs::write(root.path().join(REMOTE), "nyc1:a@c:1").unwrap();
        Self {
            pod: Pod::new(active, own),
            folder: Folder(root.path().into()),
            _root: root,
        }
    }

    async fn check(&self) -> bool {
        check::round(&self.pod.context, &self.folder).await.is_ok()
    }

    async fn read(&self, name: &str) -> String {
        self.folder.read(name).await.unwrap().unwrap_or_default()
    }

    async fn state(&self) -> (State, String) {
        self.pod
            .machine
            .play(|_| Program::Prints(include_str!("recordings/dr-complete.txt").into()));
        let text = self.pod.succeeds("state sfo1 sfo1").await;
        (serde_json::from_str(&text).unwrap(), text)
    }
}

#[tokio::test]
async fn the_check_allows_each_direction_and_confirms() {
    for (active, expected) in [
        (ACTIVE, [true, false, true]),
        ("stamp=A.1.nyc1", [true, false, false]),
        (
            "stamp=A.1.nyc1 copy=1 lock=1 source=A.2.sfo1",
            [true, true, false],
        ),
        ("stamp=A.1.nyc1 copy=1 operation=eyJ9", [false; 3]),
    ] {
        let standby = Standby::new(active, STANDBY);
        for name in [SOURCE, DESTINATION] {
            standby.folder.publish(name, "old").await.unwrap();
        }
        assert!(standby.check().await);
        let files = [standby.read(SOURCE).await, standby.read(DESTINATION).await];
        let allowed = |is_allowed| if is_allowed { "nyc1:a@c:1" } else { "" };
        assert_eq!(files, [expected[0], expected[1]].map(allowed), "{active}");
        for key in ["echo-sfo1", "standby"] {
            assert_eq!(
                standby.pod.store("nyc1").get(key).is_some(),
                expected[2],
                "{active}"
            );
        }
    }
}

#[tokio::test]
async fn the_check_locks_the_database_with_old_data() {
    for (active, own, expected) in [
        ("stamp=A.2.nyc1", "stamp=A.1.sfo1", [false, true]),
        ("stamp=A.1.nyc1", "stamp=A.2.sfo1", [true, false]),
        ("stamp=A.0.nyc1", "stamp=B.0.sfo1", [false, false]),
    ] {
        let standby = Standby::new(active, own);
        assert!(standby.check().await);
        let is_locked = ["nyc1", "sfo1"].map(|it| standby.pod.store(it).is_locked());
        assert_eq!(is_locked, expected, "{active}, {own}");
    }
    // A promotion begins between the read and the lock.
    let standby = Standby::new("stamp=A.2.nyc1", "stamp=A.1.sfo1");
    standby.pod.store("sfo1").meanwhile = "operation=eyJ9".to_owned();
    assert!(!standby.check().await && standby.pod.store("sfo1").get("fence").is_none());
}

#[tokio::test]
async fn an_agent_only_runs_while_its_source_is_checked() {
    let standby = Standby::new(ACTIVE, STANDBY);
    let Standby { pod, folder, .. } = &standby;
    pod.machine.play(|_| Program::Runs);
    let mut sleeps = pod.machine.hold_sleeps();
    let command = format!("replicate in {} -- --knob", folder.0.display());
    let steps = async {
        let mut sleep = sleeps.recv().await;
        for (seconds, change, checks, runs) in [
            (0, "", false, false),
            (0, "", true, true),
            (25, "", true, true),
            // The checks hang, or their container is gone.
            (29, "", false, true),
            (1, "", false, false),
            (0, "", true, true),
            (0, "stamp=A.2.lon1", true, false),
            (0, ACTIVE, true, true),
        ] {
            pod.machine.pass(seconds);
            pod.store("nyc1").add(change);
            assert!(!checks || standby.check().await);
            drop(sleep);
            sleep = sleeps.recv().await;
            assert_eq!(
                pod.machine.state().running,
                usize::from(runs),
                "{seconds} {change}"
            );
        }
        // A check that fails extends nothing.
        pod.store("nyc1").is_down = true;
        pod.machine.pass(30);
        assert!(!standby.check().await);
        drop(sleep);
        let _sleep = sleeps.recv().await;
        assert_eq!(pod.machine.state().running, 0);
    };
    tokio::select! {
        result = pod.run(&command) => panic!("{result:?}"),
        () = steps => {}
    }
    let [source, local] = [SOURCE, LOCAL].map(|name| folder.path(name));
    let started = format!("dr_agent --source {source} --destination {local} --knob");
    assert_eq!(pod.machine.state().commands, [&*started; 3]);

    pod.store("nyc1").is_down = false;
    assert!(standby.check().await);
    pod.machine.play(|_| Program::Exits(0));
    pod.fails(&command, "`dr_agent` has exited").await;
}

#[tokio::test]
async fn an_echo_gives_the_age_until_the_next_recovery() {
    let standby = Standby::new(ACTIVE, STANDBY);
    let pod = &standby.pod;
    assert_eq!(standby.state().await.0.age, None);
    assert!(standby.check().await);
    let echo = pod.store("nyc1").get("echo-sfo1").unwrap();
    pod.store("sfo1").set("echo-sfo1", &echo);
    pod.store("sfo1").version += 600_000_000;
    pod.machine.state().now -= Duration::from_hours(1);
    assert_eq!(standby.state().await.0.age, Some(600_000));
    pod.store("sfo1").add("recovery=2");
    assert_eq!(standby.state().await.0.age, None);
}

#[tokio::test]
async fn the_state_shows_whether_there_is_data_but_none_of_it() {
    let (state, _) = Standby::new("", &format!("{STANDBY} copy=1")).state().await;
    assert!(state.is_empty && state.replication.contains("is a complete copy"));
    assert!(state.copies[0].ends_with(&state.replication_id.unwrap()));
    for key in ["customer/", "user/"] {
        let (state, text) = Standby::new("", &format!("{key}=1")).state().await;
        assert!(!state.is_empty && !text.contains(key));
    }
}

/// Answers with 127.0.0.1 for each name but those that begin with `lost`.
fn start_dns() -> SocketAddr {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    let address = socket.local_addr().unwrap();
    std::thread::spawn(move || {
        let mut buffer = [0; 512];
        while let Ok((length, client)) = socket.recv_from(&mut buffer) {
            let mut packet = Packet::parse(&buffer[..length]).unwrap().into_reply();
            let name = packet.questions[0].qname.clone();
            if !name.to_string().starts_with("lost") {
                let address = RData::A(Ipv4Addr::LOCALHOST.into());
                packet
                    .answers
                    .push(ResourceRecord::new(name, CLASS::IN, 5, address));
            }
            socket
                .send_to(&packet.build_bytes_vec().unwrap(), client)
                .unwrap();
        }
    });
    address
}

#[tokio::test]
async fn a_cluster_file_needs_a_majority_of_coordinators_that_are_not_local() {
    const OWN: &str = "db:own@both:4500:tls,log-1:4500:tls";
    let remote = Arc::new(Mutex::new(String::new()));
    let served = Arc::clone(&remote);
    let server = test_server::serve(move |request| match request.header("host") {
        Some(host) if host.starts_with("localhost") => Response::new(200, OWN),
        _ => Response::new(200, served.lock().unwrap().clone()),
    });
    let discovery = Discovery {
        http: cluster_client().unwrap(),
        service: ("localhost", server.port()),
        dns: start_dns(),
    };
    let standby = Standby::new("", "");
    let good = "db:id@a:4500:tls,b:4500:tls,1:4500:tls,both:4500:tls,lost:4500:tls";
    for (text, is_accepted) in [
        (&*format!("# A comment\n{good}\n"), true),
        ("db:id@a:4500:tls,both:4500:tls,lost:4500:tls", false),
        ("<html>", false),
    ] {
        text.clone_into(&mut remote.lock().unwrap());
        assert_eq!(
            discovery.refresh(&standby.folder).await.is_ok(),
            is_accepted,
            "{text}"
        );
        assert_eq!(
            [standby.read(LOCAL).await, standby.read(REMOTE).await],
            [OWN, good]
        );
        let hosts = "127.0.0.1 localhost\n127.0.0.1 a\n127.0.0.1 b\n127.0.0.1 1";
        assert_eq!(standby.read(HOSTS).await, hosts);
    }
}
