//! One question to one DNS server. The standard library can only look up addresses.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, RCODE, ResourceRecord, TYPE};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};

const ATTEMPTS: usize = 2;
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// A resource record.
pub struct Record {
    /// Its name, in the form of [`normalize`].
    pub name: String,
    /// Its type.
    pub kind: TYPE,
    /// The address or the name that it points to. Empty for other types.
    pub value: String,
}

/// An answer without an error. It has no records if the name does not exist.
pub struct Answer {
    /// Whether the server has the zone itself.
    pub is_authoritative: bool,
    /// The records of all sections, with those of a referral.
    pub records: Vec<Record>,
}

/// What a server is asked as.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// It asks other servers.
    Resolver,
    /// It answers from its own zones.
    NameServer,
}

impl Answer {
    /// Returns the values of the records with this name and type.
    pub fn values(&self, name: &str, kind: TYPE) -> impl Iterator<Item = &str> {
        let records = self.records.iter();
        let own = records.filter(move |it| it.name == name && it.kind == kind);
        own.map(|it| it.value.as_str())
    }
}

/// Returns a name in lower case, without its final dot.
pub fn normalize(name: &str) -> String {
    name.trim_end_matches('.').to_lowercase()
}

/// Asks a server for the records of a name. The error says how the server has failed.
pub async fn ask(server: SocketAddr, role: Role, name: &str, kind: TYPE) -> Result<Answer, String> {
    let mut query = Packet::new_query(rand::random());
    if role == Role::Resolver {
        query.set_flags(PacketFlag::RECURSION_DESIRED);
    }
    // `Name::new` refuses wildcards.
    let question = Question::new(
        Name::new_unchecked(name),
        kind.into(),
        CLASS::IN.into(),
        false,
    );
    query.questions.push(question);
    let request = query.build_bytes_vec().map_err(|error| error.to_string())?;
    for _ in 0..ATTEMPTS {
        let Ok(response) = tokio::time::timeout(ANSWER_TIMEOUT, exchange(server, &request)).await
        else {
            continue;
        };
        let response = response.map_err(|error| format!("{server} does not answer: {error}"))?;
        match Packet::parse(&response) {
            Ok(packet) if packet.id() == query.id() => return read(server, &packet),
            _ => {}
        }
    }
    Err(format!("{server} does not answer"))
}

async fn exchange(server: SocketAddr, request: &[u8]) -> io::Result<Vec<u8>> {
    let any = match server {
        SocketAddr::V4(_) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(server).await?;
    socket.send(request).await?;
    let mut response = Vec::with_capacity(4096);
    socket.recv_buf(&mut response).await?;
    let is_truncated = simple_dns::header_buffer::has_flags(&response, PacketFlag::TRUNCATION);
    if !is_truncated.unwrap_or_default() {
        return Ok(response);
    }
    let mut stream = TcpStream::connect(server).await?;
    let length = u16::try_from(request.len()).map_err(io::Error::other)?;
    stream
        .write_all(&[&length.to_be_bytes(), request].concat())
        .await?;
    let mut response = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut response).await?;
    Ok(response)
}

fn read(server: SocketAddr, packet: &Packet<'_>) -> Result<Answer, String> {
    if ![RCODE::NoError, RCODE::NameError].contains(&packet.rcode()) {
        return Err(format!("{server} answers {:?}", packet.rcode()));
    }
    let sections = [
        &packet.answers,
        &packet.name_servers,
        &packet.additional_records,
    ];
    Ok(Answer {
        is_authoritative: packet.has_flags(PacketFlag::AUTHORITATIVE_ANSWER),
        records: sections.into_iter().flatten().map(record).collect(),
    })
}

fn record(record: &ResourceRecord<'_>) -> Record {
    let value = match &record.rdata {
        RData::A(it) => Ipv4Addr::from(it.address).to_string(),
        RData::AAAA(it) => Ipv6Addr::from(it.address).to_string(),
        RData::CNAME(it) => normalize(&it.0.to_string()),
        RData::NS(it) => normalize(&it.0.to_string()),
        _ => String::new(),
    };
    Record {
        name: normalize(&record.name.to_string()),
        kind: record.rdata.type_code(),
        value,
    }
}
