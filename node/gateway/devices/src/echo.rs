//! Removes what a line adds in front of a Modbus response: an RS-485 adapter's echo of the request,
//! or a modem's heartbeat bytes.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// The successful response to this function repeats the request.
const WRITE_SINGLE_REGISTER: u8 = 6;
/// A Modbus TCP response repeats the request's transaction and protocol IDs.
const TCP_IDS_BYTES: usize = 4;
const TCP_RESPONSE_BYTES_MIN: usize = 9;

#[derive(Debug)]
pub(crate) struct EchoFilter<S> {
    stream: S,
    is_tcp: bool,
    /// The request, until the start of its response is found.
    request: Vec<u8>,
    received: Vec<u8>,
    has_echoed: bool,
    is_reading: bool,
}

impl<S> EchoFilter<S> {
    pub(crate) fn new(stream: S, is_tcp: bool) -> Self {
        let request = Vec::new();
        let received = Vec::new();
        EchoFilter {
            stream,
            is_tcp,
            request,
            received,
            has_echoed: false,
            is_reading: false,
        }
    }

    /// How many received bytes precede the response, once that can be decided.
    fn prefix(&mut self) -> Option<usize> {
        let request = &self.request;
        let received = &self.received;
        if self.is_tcp {
            let ids = &request[..request.len().min(TCP_IDS_BYTES)];
            let mut starts = 0..received.len();
            let start = starts.find(|at| received[*at..].iter().zip(ids).all(|(a, b)| a == b));
            return match start {
                Some(at) => (received.len() - at >= ids.len()).then_some(at),
                None => (received.len() >= TCP_RESPONSE_BYTES_MIN).then_some(0),
            };
        }
        let is_ambiguous = request.get(1) == Some(&WRITE_SINGLE_REGISTER) && !self.has_echoed;
        if is_ambiguous || received.iter().zip(request).any(|(a, b)| a != b) {
            return Some(0);
        }
        let length = (received.len() >= request.len()).then_some(request.len())?;
        self.has_echoed = true;
        Some(length)
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for EchoFilter<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.is_reading = true;
        while !self.request.is_empty() {
            let mut bytes = [0; 256];
            let mut part = ReadBuf::new(&mut bytes);
            ready!(Pin::new(&mut self.stream).poll_read(context, &mut part))?;
            self.received.extend_from_slice(part.filled());
            if let Some(length) = self.prefix().or(part.filled().is_empty().then_some(0)) {
                self.received.drain(..length);
                self.request.clear();
            }
        }
        if self.received.is_empty() {
            return Pin::new(&mut self.stream).poll_read(context, buffer);
        }
        let length = self.received.len().min(buffer.remaining());
        buffer.put_slice(self.received.drain(..length).as_slice());
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for EchoFilter<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let length = ready!(Pin::new(&mut self.stream).poll_write(context, bytes))?;
        if std::mem::take(&mut self.is_reading) {
            self.request.clear();
            self.received.clear();
        }
        self.request.extend_from_slice(&bytes[..length]);
        Poll::Ready(Ok(length))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// What is read after each request, if the line delivers the bytes given with it one by one.
    async fn responses(is_tcp: bool, exchanges: &[(&[u8], Vec<u8>, usize)]) -> Vec<Vec<u8>> {
        let (near, mut far) = tokio::io::duplex(1);
        let mut line = EchoFilter::new(near, is_tcp);
        let mut all = Vec::new();
        for (request, delivered, length) in exchanges {
            let device = async {
                far.read_exact(&mut vec![0; request.len()]).await.unwrap();
                far.write_all(delivered).await.unwrap();
            };
            let client = async {
                let mut response = vec![0; *length];
                line.write_all(request).await.unwrap();
                line.read_exact(&mut response).await.unwrap();
                response
            };
            all.push(tokio::join!(device, client).1);
        }
        all
    }

    #[tokio::test]
    async fn request_echo_is_stripped_but_a_write_confirmation_is_not() {
        let read: &[u8] = &[1, 3, 0, 9, 0, 1, 84, 8];
        let write: &[u8] = &[1, 6, 0, 9, 0, 1, 7, 7];
        let value: &[u8] = &[1, 3, 2, 0, 5, 120, 71];
        let refusal: &[u8] = &[1, 134, 2, 195, 161];
        let plain = [(read, value.to_vec(), 7), (write, write.to_vec(), 8)];
        assert_eq!(responses(false, &plain).await, [value, write]);
        let echoed = [
            (read, [read, value].concat(), 7),
            (write, [write, refusal].concat(), 5),
        ];
        assert_eq!(responses(false, &echoed).await, [value, refusal]);
    }

    #[tokio::test]
    async fn a_heartbeat_before_a_tcp_response_is_removed() {
        let request: &[u8] = &[0, 0, 0, 0, 0, 6, 1, 3, 0, 9, 0, 1];
        let response: &[u8] = &[0, 0, 0, 0, 0, 5, 1, 3, 2, 0, 5];
        let exchange = [(request, [&[0xFF], response].concat(), 11)];
        assert_eq!(responses(true, &exchange).await, [response]);
    }
}
