//! Late changes in DNS, with NSD as the registry and as the user's DNS host, and with Unbound as
//! the user's resolver. Every TTL is an hour.

use std::fmt::Write as _;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr, TcpStream, UdpSocket};
use std::process::Command;
use std::time::{Duration, Instant};

use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, TYPE};
use tempfile::TempDir;
use terraform_driver::Kind;
use test_support::process::Process;

use super::digitalocean::KEY_FILE;
use super::laptop::Laptop;
use super::live_cluster::LiveCluster;
use super::own_app::requested_address;

const DOMAIN: &str = "shop.example";
const REGISTRY: u8 = 2;
const DNS_HOST: u8 = 3;
const RESOLVER: u8 = 4;

struct Internet {
    network: [u8; 2],
    servers: [Option<Process>; 5],
    folder: TempDir,
}

impl Internet {
    /// `records` are those of `shop.example` at the user's DNS host.
    fn start(records: &str) -> Self {
        let [high, low] = std::process::id().to_le_bytes()[..2].try_into().unwrap();
        let mut internet = Self {
            network: [200 + high % 50, low],
            servers: Default::default(),
            folder: tempfile::tempdir().unwrap(),
        };
        internet.delegate("ns.host.example.");
        internet.set_records(records);
        let folder = internet.folder.path().display().to_string();
        let root = format!(
            ". 3600 NS root.example.\nroot.example. 3600 A {}\n",
            internet.ip(REGISTRY)
        );
        fs::write(format!("{folder}/hints"), root).unwrap();
        let config = format!(
            "server:\n interface: {}\n access-control: 127.0.0.0/8 allow\n username: \"\"\n \
             chroot: \"\"\n pidfile: \"\"\n use-syslog: no\n do-ip6: no\n module-config: iterator\n \
             do-not-query-localhost: no\n root-hints: {folder}/hints\n",
            internet.ip(RESOLVER)
        );
        internet.run(RESOLVER, "unbound", &config);
        internet
    }

    fn ip(&self, server: u8) -> Ipv4Addr {
        Ipv4Addr::new(127, self.network[0], self.network[1], server)
    }

    fn resolver(&self) -> SocketAddr {
        (self.ip(RESOLVER), 53).into()
    }

    fn delegate(&mut self, server: &str) {
        let [registry, host] = [REGISTRY, DNS_HOST].map(|it| self.ip(it));
        let root =
            format!("@ NS root.example.\nexample. NS root.example.\nroot.example. A {registry}");
        let top = format!(
            "@ NS root\nroot A {registry}\nns.host A {host}\nshop NS {server}\n\
             shop DS 1 13 2 {}",
            "00".repeat(32)
        );
        self.serve(REGISTRY, &[(".", &root), ("example.", &top)]);
    }

    fn set_records(&mut self, records: &str) {
        let zone = format!("@ NS ns.host.example.\n{records}");
        self.serve(DNS_HOST, &[("shop.example.", &zone)]);
    }

    fn serve(&mut self, server: u8, zones: &[(&str, &str)]) {
        let folder = self.folder.path().display().to_string();
        let mut config = format!(
            "server:\n ip-address: {}\n username: \"\"\n database: \"\"\n pidfile: \"\"\n \
             xfrdfile: \"\"\n xfrdir: {folder}\n zonelistfile: {folder}/list\n rrl-ratelimit: 0\n\
             remote-control:\n control-enable: no\n",
            self.ip(server)
        );
        for (name, records) in zones {
            let file = format!("{folder}/{name}zone");
            let start = "$TTL 3600\n@ SOA root.example. a.example. 1 3600 3600 3600 3600";
            fs::write(&file, format!("{start}\n{records}\n")).unwrap();
            let _ = write!(config, "zone:\n name: \"{name}\"\n zonefile: {file}\n");
        }
        self.run(server, "nsd", &config);
    }

    /// Starts or restarts a server.
    fn run(&mut self, server: u8, program: &str, config: &str) {
        let file = self.folder.path().join(format!("{server}.conf"));
        let (log, address) = (file.with_extension("log"), (self.ip(server), 53));
        let wait_until_listens = |expected: bool| {
            let deadline = Instant::now() + Duration::from_mins(1);
            while TcpStream::connect(address).is_ok() != expected {
                assert!(Instant::now() < deadline, "{:?}", fs::read_to_string(&log));
                std::thread::sleep(Duration::from_millis(20));
            }
        };
        self.servers[usize::from(server)] = None;
        wait_until_listens(false);
        fs::write(&file, config).unwrap();
        // NSD forks, and its children outlive it unless their namespace ends.
        let mut command = Command::new("unshare");
        command
            .args(["--pid", "--kill-child", program, "-d", "-c"])
            .arg(file);
        self.servers[usize::from(server)] = Some(Process::spawn(&command, &log));
        wait_until_listens(true);
    }

    /// Asks the resolver, which then keeps the answer.
    fn cached(&self, name: &str, kind: TYPE) -> String {
        let mut query = Packet::new_query(1);
        query.set_flags(PacketFlag::RECURSION_DESIRED);
        let question = Question::new(
            Name::new_unchecked(name),
            kind.into(),
            CLASS::IN.into(),
            false,
        );
        query.questions.push(question);
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        socket
            .set_read_timeout(Some(Duration::from_mins(1)))
            .unwrap();
        socket
            .send_to(&query.build_bytes_vec().unwrap(), self.resolver())
            .unwrap();
        let mut buffer = [0; 512];
        let length = socket.recv(&mut buffer).unwrap();
        let answers = Packet::parse(&buffer[..length]).unwrap().answers;
        format!(
            "{:?}",
            answers.iter().map(|it| &it.rdata).collect::<Vec<_>>()
        )
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs dns, terraform, aws, kustomize, helm, machinery, gpg, unzip, age, sops"]
async fn a_late_delegation_is_seen_and_what_it_breaks_is_listed() {
    // The TXT records do not fit into one datagram.
    let long = ["a", "b", "c"]
        .map(|it| format!("@ TXT {}\n", it.repeat(250)))
        .concat();
    let mut internet = Internet::start(&format!("{long}@ MX 10 mail\nwww CNAME site.example."));
    let before = internet.cached(DOMAIN, TYPE::NS);
    assert!(before.contains("ns.host.example"), "{before}");
    let laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    let init = format!(
        "flux inferadb init trial --cloud digitalocean --components --domain {DOMAIN} \
         --secret-recipients {} --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 {}",
        laptop.new_age_key(KEY_FILE).await,
        laptop.network("nyc1", 0)
    );
    laptop.run(&init).await.succeeds();
    let mut session = laptop.spawn(&format!(
        "flux inferadb bootstrap trial --push --yes --until infrastructure --timeout 1m --resolver {}",
        internet.resolver()
    ));
    for expected in [
        "shop.example (MX, TXT), www.shop.example (CNAME). Mail and sites would stop",
        "uses DNSSEC",
        "Applying the account",
        "set the NS records of shop.example",
        "Applying trial-nyc1",
        "delegated to other name servers: ns.host.example",
    ] {
        session.wait_for(expected).await;
    }
    internet.delegate("ns1.digitalocean.com.");
    session.finish().await.succeeds();
    assert_eq!(internet.cached(DOMAIN, TYPE::NS), before);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs dns, terraform, aws, flux-live, kubectl, kustomize, charts, schemas, helm, machinery, gpg, unzip, age, sops"]
async fn a_late_record_is_seen_although_the_resolver_has_cached_its_absence() {
    const HOST: &str = "www.shop.example";
    let mut internet = Internet::start("");
    assert_eq!(internet.cached(HOST, TYPE::A), "[]");
    let laptop = Laptop::on_digitalocean(Kind::Terraform).await;
    let init = format!(
        "flux inferadb init trial --cloud digitalocean --components --secret-recipients {} \
         --allowed-client-cidrs 127.0.0.0/8 --admin-cidrs 127.0.0.0/8 {} && \
         flux inferadb create app hello --image ghcr.io/acme/hello:1 --port 80 --host {HOST}",
        laptop.new_age_key(KEY_FILE).await,
        laptop.network("nyc1", 0)
    );
    laptop.run(&init).await.succeeds();
    let _cluster = LiveCluster::start(&laptop, "trial-nyc1").await;
    let mut session = laptop.spawn(&format!(
        "flux inferadb bootstrap trial --push --yes --resolver {}",
        internet.resolver()
    ));
    let address = requested_address(&mut session, HOST).await;
    session.wait_for("www.shop.example has no record").await;
    let records = format!("www CNAME lb\nlb A {address}");
    internet.set_records(&format!("{records}\nlb AAAA 2001:db8::1"));
    session
        .wait_for("still has the AAAA record 2001:db8::1")
        .await;
    internet.set_records(&records);
    session.wait_for("The DNS records point to").await;
    assert_eq!(internet.cached(HOST, TYPE::A), "[]");
    // No gateway runs, but the smoke test needs no resolver to find its place.
    session.wait_for(" is ready").await;
    session.wait_for(&address).await;
}
