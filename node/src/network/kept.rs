//! Persistent streams of frames, one in each direction.
//!
//! Frames are sent without waiting for a response. The receiver periodically acknowledges how many
//! it has read, so that a silently failed peer is detected.

use super::frame::{encode, read_frame};
use super::outbound::Outbound;
use super::{FRAME_TIMEOUT, NetworkEvent};
use futures::{AsyncReadExt as _, AsyncWriteExt as _};
use libp2p::{PeerId, Stream, StreamProtocol};
use libp2p_stream::{Control, OpenStreamError};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until, timeout};
use wattle_formats::registration::NodeId;

/// The protocol's name.
pub(super) const STREAM_PROTOCOL: StreamProtocol = StreamProtocol::new("/wattle/stream/0");
/// The most unacknowledged frames in flight.
const FRAMES_UNREAD_MAX: usize = 64;
/// The receiver acknowledges after this delay, or after `ACK_FRAMES` frames.
const ACK_DELAY: Duration = Duration::from_millis(100);
const ACK_FRAMES: u8 = 16;
/// The delay before reopening a broken stream. The peer may not have accepted this node yet.
const REOPEN_DELAY: Duration = Duration::from_millis(200);

/// The callback for network events. It must not block.
pub(super) type EventCallback = Arc<dyn Fn(NetworkEvent) + Send + Sync>;

/// Sends a peer's queue over a stream, which is opened again whenever it breaks. Returns when the
/// peer has not read a frame in time.
pub(super) async fn send(
    mut control: Control,
    peer: PeerId,
    node: NodeId,
    outbound: Outbound,
    callback: EventCallback,
) {
    loop {
        match timeout(FRAME_TIMEOUT, control.open_stream(peer, STREAM_PROTOCOL)).await {
            Err(_) => return,
            Ok(Err(OpenStreamError::UnsupportedProtocol(_))) => {
                outbound.report_incompatible(node);
                callback(NetworkEvent::Unreachable(node));
            }
            Ok(Err(error)) => tracing::debug!(%node, %error, "cannot open a stream"),
            Ok(Ok(stream)) => match send_over(stream, node, &outbound).await {
                Ok(()) => return,
                Err(error) => {
                    tracing::debug!(%node, %error, "stream failed");
                    callback(NetworkEvent::Unreachable(node));
                }
            },
        }
        tokio::time::sleep(REOPEN_DELAY).await;
    }
}

/// Returns without an error when the peer has not read a frame in time.
async fn send_over(stream: Stream, node: NodeId, outbound: &Outbound) -> io::Result<()> {
    let (mut reader, mut writer) = stream.split();
    let wake = outbound.keep(node);
    // The send time of each unacknowledged frame.
    let mut unread: VecDeque<Instant> = VecDeque::new();
    let mut said = [0; 64];
    loop {
        if outbound.has_messages(node) {
            wake.notify_one();
        }
        let oldest = unread.front().copied().unwrap_or_else(Instant::now);
        tokio::select! {
            length = reader.read(&mut said) => {
                let length = length?;
                if length == 0 {
                    return Err(io::ErrorKind::UnexpectedEof.into());
                }
                let read = said[..length].iter().map(|frames| usize::from(*frames)).sum();
                unread.drain(..unread.len().min(read));
            }
            () = sleep_until(oldest + FRAME_TIMEOUT), if !unread.is_empty() => {
                return Ok(());
            }
            () = wake.notified(), if unread.len() < FRAMES_UNREAD_MAX => {
                while unread.len() < FRAMES_UNREAD_MAX {
                    let frame = outbound.take_frame(node);
                    if frame.is_empty() {
                        break;
                    }
                    unread.push_back(Instant::now());
                    let bytes = encode(&frame);
                    match timeout(FRAME_TIMEOUT, writer.write_all(&bytes)).await {
                        Err(_) => return Ok(()),
                        Ok(written) => written?,
                    }
                }
                writer.flush().await?;
            }
        }
    }
}

/// Delivers and acknowledges a peer's frames until its stream ends.
pub(super) async fn receive(stream: Stream, from: NodeId, callback: EventCallback) {
    let (mut reader, mut writer) = stream.split();
    let unsaid = AtomicU8::new(0);
    let some = Notify::new();
    let many = Notify::new();
    let read = async {
        loop {
            for bytes in read_frame(&mut reader).await? {
                callback(NetworkEvent::Message { from, bytes });
            }
            match unsaid.fetch_add(1, Ordering::Relaxed) {
                0 => some.notify_one(),
                ACK_FRAMES.. => many.notify_one(),
                _ => {}
            }
        }
    };
    let say = async {
        loop {
            some.notified().await;
            tokio::select! {
                () = tokio::time::sleep(ACK_DELAY) => {}
                () = many.notified() => {}
            }
            writer
                .write_all(&[unsaid.swap(0, Ordering::Relaxed)])
                .await?;
            writer.flush().await?;
        }
    };
    let ended: io::Result<Infallible> = tokio::select! {
        ended = read => ended,
        ended = say => ended,
    };
    let Err(error) = ended;
    tracing::debug!(node = %from, %error, "peer stream closed");
}
