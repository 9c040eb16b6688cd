//! A persistent connection to a node's API, with minimal overhead so that the client does not
//! distort measurements. It implements only the HTTP/1.1 that a node's responses use.

use anyhow::{Context, bail};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufStream};
use tokio::net::TcpStream;

/// A node holds a submission this long before it answers that it is pending.
const WAIT_MS: u32 = 15_000;

/// One client's connection.
pub(crate) struct Connection {
    stream: BufStream<TcpStream>,
    headers: String,
    line: String,
    body: Vec<u8>,
}

impl Connection {
    /// Connects to the node at a base URL.
    pub(crate) async fn open(url: &str) -> anyhow::Result<Connection> {
        let address = url
            .strip_prefix("http://")
            .context("the park speaks plain HTTP")?;
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Connection {
            stream: BufStream::new(stream),
            headers: format!("host: {address}\r\n"),
            line: String::new(),
            body: Vec::new(),
        })
    }

    /// Adds a header to every later request.
    pub(crate) fn add_header(&mut self, name: &str, value: &str) {
        self.headers += &format!("{name}: {value}\r\n");
    }

    /// Submits an event and waits for its outcome. Returns the response's status and body.
    pub(crate) async fn submit(&mut self, event: &[u8]) -> anyhow::Result<(u16, &[u8])> {
        self.ask(&format!("POST /v1/events?wait_ms={WAIT_MS}"), event)
            .await
    }

    /// Sends a request such as `GET /metrics`. Returns the response's status and body.
    pub(crate) async fn ask(&mut self, what: &str, body: &[u8]) -> anyhow::Result<(u16, &[u8])> {
        let headers = &self.headers;
        let length = body.len();
        let head = format!("{what} HTTP/1.1\r\n{headers}content-length: {length}\r\n\r\n");
        self.stream.write_all(head.as_bytes()).await?;
        self.stream.write_all(body).await?;
        self.stream.flush().await?;
        let status = self.line().await?.split(' ').nth(1).map(str::parse);
        let status = status.context("the response has no status line")??;
        let mut length = None;
        loop {
            let line = self.line().await?;
            if line.is_empty() {
                break;
            }
            if let Some((name, value)) = line.split_once(':')
                && name.eq_ignore_ascii_case("content-length")
            {
                length = Some(value.trim().parse()?);
            }
        }
        self.body
            .resize(length.context("the response has no content length")?, 0);
        self.stream.read_exact(&mut self.body).await?;
        Ok((status, &self.body))
    }

    async fn line(&mut self) -> anyhow::Result<&str> {
        self.line.clear();
        if self.stream.read_line(&mut self.line).await? == 0 {
            bail!("the node has closed the connection");
        }
        Ok(self.line.trim_end())
    }
}
