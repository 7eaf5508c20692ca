//! HTTP/1.1 for one request on each connection.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read, Write};

pub(crate) struct Request {
    pub(crate) method: String,
    /// With the query, and without the first `/`.
    pub(crate) path: String,
    headers: BTreeMap<String, String>,
    pub(crate) body: Vec<u8>,
}

/// The status, the lines of further headers, and the body.
pub(crate) type Response = (u16, String, Vec<u8>);

impl Request {
    /// Returns an empty text if it is missing. `name` is in lower case.
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }
}

pub(crate) fn serve(
    mut stream: impl Read + Write,
    answer: impl FnOnce(&Request) -> Response,
) -> std::io::Result<()> {
    let mut reader = BufReader::new(&mut stream);
    let lines = (&mut reader).lines().map_while(Result::ok);
    let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
    let first: Vec<&str> = head.iter().take(1).flat_map(|one| one.split(' ')).collect();
    let [method, path, _] = first[..] else {
        return Err(std::io::ErrorKind::UnexpectedEof.into());
    };
    let headers = head.iter().filter_map(|line| line.split_once(": "));
    let mut request = Request {
        method: method.to_owned(),
        path: path.trim_start_matches('/').to_owned(),
        headers: headers
            .map(|(name, value)| (name.to_lowercase(), value.to_owned()))
            .collect(),
        body: Vec::new(),
    };
    request.body = vec![0; request.header("content-length").parse().unwrap_or(0)];
    reader.read_exact(&mut request.body)?;
    let (status, headers, body) = answer(&request);
    write!(
        stream,
        "HTTP/1.1 {status} -\r\n{headers}Connection: close\r\nContent-Length: {}\r\n\r\n",
        body.len()
    )?;
    stream.write_all(&body)?;
    stream.flush()
}
