//! A resolver that is also the only name server. As a resolver, it refuses every name that could
//! change, so no test can pass with an answer from a cache.

use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex};

use simple_dns::rdata::{NS, RData};
use simple_dns::{CLASS, Name, Packet, PacketFlag, QTYPE, RCODE, ResourceRecord, TYPE};

const OWN_NAME: &str = "ns.registry.test";

pub(super) struct Resolver {
    pub(super) address: SocketAddr,
    zone: Arc<Mutex<Zone>>,
}

#[derive(Default)]
struct Zone {
    /// The same for every domain.
    servers: Vec<String>,
    addresses: Vec<(String, Ipv4Addr)>,
}

impl Resolver {
    pub(super) fn start() -> Self {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let resolver = Self {
            address: socket.local_addr().unwrap(),
            zone: Arc::default(),
        };
        let zone = Arc::clone(&resolver.zone);
        std::thread::spawn(move || {
            let mut buffer = [0; 512];
            while let Ok((length, client)) = socket.recv_from(&mut buffer) {
                let query = Packet::parse(&buffer[..length]).unwrap();
                let reply = zone.lock().unwrap().answer(query);
                socket.send_to(&reply, client).unwrap();
            }
        });
        resolver
    }

    pub(super) fn delegate(&self, servers: &[&str]) {
        self.zone.lock().unwrap().servers = servers.iter().map(|it| (*it).to_owned()).collect();
    }

    /// Replaces the A record of a name.
    pub(super) fn point(&self, name: &str, address: &str) {
        let addresses = &mut self.zone.lock().unwrap().addresses;
        addresses.retain(|(other, _)| other != name);
        addresses.push((name.to_owned(), address.parse().unwrap()));
    }
}

impl Zone {
    fn answer(&self, query: Packet<'_>) -> Vec<u8> {
        let is_recursive = query.has_flags(PacketFlag::RECURSION_DESIRED);
        let question = query.questions[0].clone();
        let name = question.qname.to_string();
        let record = |data| ResourceRecord::new(question.qname.clone(), CLASS::IN, 60, data);
        let server = |name| record(RData::NS(NS(Name::new_unchecked(name))));
        let address = |address: Ipv4Addr| record(RData::A(address.into()));
        let mut reply = query.into_reply();
        match (is_recursive, question.qtype) {
            (true, QTYPE::TYPE(TYPE::NS)) if !name.contains('.') => {
                reply.answers.push(server(OWN_NAME));
            }
            (true, _) if name == OWN_NAME => reply.answers.push(address(Ipv4Addr::LOCALHOST)),
            (true, _) => *reply.rcode_mut() = RCODE::Refused,
            (false, QTYPE::TYPE(TYPE::NS)) if !self.servers.is_empty() => {
                reply.name_servers = self.servers.iter().map(|it| server(it)).collect();
            }
            (false, kind) => {
                reply.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
                let own = self.addresses.iter();
                let own = own.filter(|(own, _)| *own == name && kind == TYPE::A.into());
                reply.answers = own.map(|(_, it)| address(*it)).collect();
            }
        }
        reply.build_bytes_vec_compressed().unwrap()
    }
}
