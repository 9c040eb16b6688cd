//! As much of gRPC over HTTP/2 as one etcd write at a time needs. A full client would cost several
//! times as much as Wattle's own [`Connection`](super::Connection), on the cores that are measured.

use anyhow::{Context as _, bail, ensure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufStream};
use tokio::net::TcpStream;

// Frame types and flags of RFC 9113, section 6.
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RESET: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GO_AWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;
const END_STREAM: u8 = 1;
const ACK: u8 = 1;
const END_HEADERS: u8 = 4;

/// The headers, in HPACK (RFC 7541), that refer to what the first request has added to the server's
/// table.
const LATER_HEADERS: &[u8] = b"\x83\x86\xc0\xbf\xbe";
/// Room for the responses of any run.
const WINDOW_BYTES: u32 = 1 << 30;

/// One client's connection to an etcd member.
pub(super) struct Channel {
    socket: BufStream<TcpStream>,
    next_stream: u32,
}

impl Channel {
    pub(super) async fn open(url: &str) -> anyhow::Result<Channel> {
        let socket =
            TcpStream::connect(url.strip_prefix("http://").context("not plain HTTP")?).await?;
        socket.set_nodelay(true)?;
        let mut channel = Channel {
            socket: BufStream::new(socket),
            next_stream: 1,
        };

        channel
            .socket
            .write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
            .await?;
        channel.send(SETTINGS, 0, 0, &[]).await?;
        channel
            .send(WINDOW_UPDATE, 0, 0, &WINDOW_BYTES.to_be_bytes())
            .await?;
        Ok(channel)
    }

    /// Returns once the write is committed. All calls must have the same method, of three letters.
    pub(super) async fn call(&mut self, method: &str, message: &[u8]) -> anyhow::Result<()> {
        let stream = self.next_stream;
        self.next_stream += 2;
        let headers = if stream == 1 {
            let path = b"\x83\x86\x44\x14/etcdserverpb.KV/";
            let rest = b"\x41\x04etcd\x5f\x10application/grpc";
            &[path, method.as_bytes(), rest].concat()
        } else {
            LATER_HEADERS
        };
        self.send(HEADERS, END_HEADERS, stream, headers).await?;
        let length = u32::try_from(message.len())?.to_be_bytes();
        let uncompressed = [&[0][..], &length, message].concat();
        self.send(DATA, END_STREAM, stream, &uncompressed).await?;

        // A call that fails ends without a message.
        let mut has_message = false;
        loop {
            match self.receive().await? {
                (DATA, _) => has_message = true,
                (HEADERS, flags) if flags & END_STREAM != 0 => break,
                (RESET | GO_AWAY, _) => bail!("etcd has closed the connection"),
                _ => {}
            }
        }
        ensure!(has_message, "etcd has rejected a write");
        Ok(())
    }

    /// The next frame's type and flags. Settings and pings are acknowledged.
    async fn receive(&mut self) -> anyhow::Result<(u8, u8)> {
        self.socket.flush().await?;
        let mut head = [0; 9];
        self.socket.read_exact(&mut head).await?;
        let [high, middle, low, kind, flags, ..] = head;
        let mut body = vec![0; u32::from_be_bytes([0, high, middle, low]) as usize];
        self.socket.read_exact(&mut body).await?;

        match (kind, flags & ACK) {
            (SETTINGS, 0) => self.send(SETTINGS, ACK, 0, &[]).await?,
            (PING, 0) => self.send(PING, ACK, 0, &body).await?,
            _ => {}
        }
        Ok((kind, flags))
    }

    async fn send(&mut self, kind: u8, flags: u8, stream: u32, body: &[u8]) -> anyhow::Result<()> {
        let length = u32::try_from(body.len())?.to_be_bytes();
        let frame = [&length[1..], &[kind, flags], &stream.to_be_bytes(), body].concat();
        Ok(self.socket.write_all(&frame).await?)
    }
}

/// etcd's `PutRequest`.
pub(super) fn put(key: &[u8], value: &[u8]) -> Vec<u8> {
    [field(1, key), field(2, value)].concat()
}

/// etcd's `TxnRequest`, without a condition.
pub(super) fn transaction(puts: impl Iterator<Item = Vec<u8>>) -> Vec<u8> {
    puts.flat_map(|put| field(2, &field(2, &put))).collect()
}

/// A Protobuf field with a length.
fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    let mut field = vec![number << 3 | 2];
    let mut length = bytes.len();
    while length >= 0x80 {
        field.push(length as u8 | 0x80);
        length >>= 7;
    }
    field.push(length as u8);
    field.extend(bytes);
    field
}

#[cfg(test)]
mod tests {
    #[test]
    fn request_has_a_varint_length_for_each_field() {
        let put = super::put(b"k", &[7; 150]);
        assert_eq!(put[..6], [0x0a, 1, b'k', 0x12, 0x96, 1]);
        assert_eq!(put[6..], [7; 150]);
        let transaction = super::transaction(std::iter::once(put.clone()));
        assert_eq!(transaction[..6], [0x12, 159, 1, 0x12, 156, 1]);
        assert_eq!(transaction[6..], put);
    }
}
