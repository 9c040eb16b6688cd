//! Message framing, and the protocol in which each frame is a request acknowledged by one byte.
//!
//! `length of all (u32, little-endian) ‖ for each message: its length (u32) ‖ its bytes`. Requests
//! carry the messages for which there is no persistent stream (`kept`): a node's introduction, and
//! the notice of its removal.

use super::MESSAGE_BYTES_MAX;
use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::StreamProtocol;
use libp2p::request_response;
use std::io;

/// The framing overhead per message.
pub(super) const FRAME_OVERHEAD_BYTES: usize = 4;
/// One message of the greatest length always fits.
const FRAME_BYTES_MAX: usize = MESSAGE_BYTES_MAX + FRAME_OVERHEAD_BYTES;
/// The protocol's name; another version is another protocol.
pub(super) const PROTOCOL: StreamProtocol = StreamProtocol::new("/wattle/peer/0");

/// Reads and writes frames, bounded before anything is allocated.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct FrameCodec;

/// The acknowledgment of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FrameAck;

impl request_response::Codec for FrameCodec {
    type Protocol = StreamProtocol;
    type Request = Vec<Vec<u8>>;
    type Response = FrameAck;

    async fn read_request<T>(
        &mut self,
        _protocol: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<Vec<Vec<u8>>>
    where
        T: AsyncRead + Unpin + Send,
    {
        read_frame(io).await
    }

    async fn read_response<T>(
        &mut self,
        _protocol: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<FrameAck>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut byte = [0; 1];
        io.read_exact(&mut byte).await?;
        Ok(FrameAck)
    }

    async fn write_request<T>(
        &mut self,
        _protocol: &StreamProtocol,
        io: &mut T,
        messages: Vec<Vec<u8>>,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        io.write_all(&encode(&messages)).await?;
        io.close().await
    }

    async fn write_response<T>(
        &mut self,
        _protocol: &StreamProtocol,
        io: &mut T,
        _arrived: FrameAck,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        io.write_all(&[0]).await?;
        io.close().await
    }
}

/// Reads one frame, bounded before anything is allocated.
pub(super) async fn read_frame(io: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<Vec<u8>>> {
    let mut length = [0; 4];
    io.read_exact(&mut length).await?;
    let length = usize::try_from(u32::from_le_bytes(length)).unwrap_or(usize::MAX);
    if length > FRAME_BYTES_MAX {
        return Err(malformed("the frame exceeds the size limit"));
    }
    let mut bytes = vec![0; length];
    io.read_exact(&mut bytes).await?;
    parse(&bytes)
}

/// A frame's bytes.
pub(super) fn encode(messages: &[Vec<u8>]) -> Vec<u8> {
    let prefix = |length: usize| {
        u32::try_from(length)
            .expect("a frame has at most 256 KiB")
            .to_le_bytes()
    };
    let total: usize = messages
        .iter()
        .map(|message| message.len() + FRAME_OVERHEAD_BYTES)
        .sum();
    let mut bytes = prefix(total).to_vec();
    for message in messages {
        bytes.extend(prefix(message.len()));
        bytes.extend(message);
    }
    bytes
}

fn parse(mut rest: &[u8]) -> io::Result<Vec<Vec<u8>>> {
    let mut messages = Vec::new();
    while !rest.is_empty() {
        let cut_off = || malformed("the frame contains a truncated message");
        let (length, after) = rest.split_first_chunk::<4>().ok_or_else(cut_off)?;
        let length = usize::try_from(u32::from_le_bytes(*length)).unwrap_or(usize::MAX);
        let (message, after) = after.split_at_checked(length).ok_or_else(cut_off)?;
        messages.push(message.to_vec());
        rest = after;
    }
    Ok(messages)
}

fn malformed(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

#[cfg(test)]
mod tests {
    use super::*;
    use libp2p::request_response::Codec as _;

    fn read(bytes: &[u8]) -> io::Result<Vec<Vec<u8>>> {
        let mut source = futures::io::Cursor::new(bytes.to_vec());
        futures::executor::block_on(FrameCodec.read_request(&PROTOCOL, &mut source))
    }

    #[test]
    fn frames_are_read_as_they_were_written() {
        let messages = vec![vec![1, 2, 3], Vec::new(), vec![9; 1000]];
        assert_eq!(read(&encode(&messages)).unwrap(), messages);
        assert_eq!(read(&encode(&[])).unwrap(), Vec::<Vec<u8>>::new());
        let longest = vec![vec![5; MESSAGE_BYTES_MAX]];
        assert_eq!(read(&encode(&longest)).unwrap(), longest);
    }

    #[test]
    fn frame_with_an_invalid_length_is_rejected_before_allocation() {
        let error = read(&u32::MAX.to_le_bytes()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::InvalidData);
        let mut cut_off = encode(&[vec![1, 2, 3]]);
        cut_off[4] = 9;
        assert_eq!(
            read(&cut_off).unwrap_err().kind(),
            io::ErrorKind::InvalidData
        );
        let short = &encode(&[vec![1, 2, 3]])[..8];
        assert_eq!(
            read(short).unwrap_err().kind(),
            io::ErrorKind::UnexpectedEof
        );
    }
}
