//! The transport to a device: a TCP connection or a serial port.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::task::{Context, Poll};
use std::time::Duration;
use tr::tr;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_serial::SerialPortBuilderExt;

use crate::address::{Line, Options, Parity, ParsedAddress, WireProtocol};
use crate::error::DeviceError;
pub use crate::pace::Pace;

/// A bidirectional byte stream.
pub(crate) trait Stream: AsyncRead + AsyncWrite + Unpin + Send + fmt::Debug {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send + fmt::Debug> Stream for T {}

/// The connection timeout.
const CONNECT: Duration = Duration::from_secs(5);
/// The most stale bytes discarded before a request. A device that sends more is assumed to be
/// sending continuously.
const STALE_BYTES_MAX: usize = 64 * 1024;

/// The timeouts, delays and retry limit for a device's requests.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RequestTiming {
    /// The response timeout.
    pub(crate) timeout: Duration,
    /// The pause between two requests.
    pub(crate) pause: Duration,
    /// The pause after a connection is made.
    pub(crate) settle: Duration,
    /// The number of attempts before the device counts as unresponsive.
    pub(crate) tries: u32,
    pub(crate) pace: Pace,
    has_explicit_timeout: bool,
}

impl RequestTiming {
    /// Uses the address's options where present, and defaults otherwise.
    pub(crate) fn new(place: &ParsedAddress, pause_ms: u64, settle_ms: u64) -> RequestTiming {
        let options = &place.options;
        RequestTiming {
            timeout: options.timeout.unwrap_or(Duration::from_secs(5)),
            pause: options.pause.unwrap_or(Duration::from_millis(pause_ms)),
            settle: options.settle.unwrap_or(Duration::from_millis(settle_ms)),
            tries: options.tries.unwrap_or(3),
            pace: options.pace,
            has_explicit_timeout: options.timeout.is_some(),
        }
    }

    /// The response timeout at the current pace.
    pub(crate) fn deadline(&self) -> Duration {
        match self.pace {
            Pace::Shared if !self.has_explicit_timeout => Duration::from_secs(2),
            Pace::Urgent if !self.has_explicit_timeout => Duration::from_secs(1),
            _ => self.timeout,
        }
    }

    /// Whether to give up after this many attempts and timeouts.
    pub(crate) fn is_exhausted(&self, attempts: u32, timeouts: u32) -> bool {
        let allowed = match self.pace {
            Pace::Configured => self.tries,
            Pace::Shared => 2,
            Pace::Urgent => 1,
        };
        attempts >= self.tries || timeouts >= allowed
    }
}

/// The lock that serializes access to a line.
pub(crate) type LineLock = Arc<tokio::sync::Mutex<()>>;

/// The locks of all lines in use in this process.
static LINES: Mutex<BTreeMap<Line, Weak<tokio::sync::Mutex<()>>>> = Mutex::new(BTreeMap::new());

/// The lock shared by all devices on a line, because concurrent requests would collide.
pub(crate) fn line_lock(line: &Line) -> LineLock {
    // Poisoning is harmless, because each update leaves the map consistent.
    let mut lines = LINES.lock().unwrap_or_else(PoisonError::into_inner);
    lines.retain(|_, turns| turns.strong_count() > 0);
    if let Some(turns) = lines.get(line).and_then(Weak::upgrade) {
        return turns;
    }
    let turns = LineLock::default();
    lines.insert(line.clone(), Arc::downgrade(&turns));
    turns
}

/// Explains why a line cannot be opened.
fn open_error(place: &ParsedAddress, error: &io::Error) -> DeviceError {
    let at = place.at.clone();
    let reason = error.to_string();
    match (&place.line, error.kind()) {
        (Line::Serial { .. }, io::ErrorKind::PermissionDenied) => DeviceError::PortDenied { at },
        _ => DeviceError::Unreachable { at, reason },
    }
}

/// Opens the line to a device, and lets the device settle.
pub(crate) async fn open(
    place: &ParsedAddress,
    settle: Duration,
) -> Result<DiscardingStream, DeviceError> {
    let stream = connect(place)
        .await
        .map_err(|error| open_error(place, &error))?;
    tokio::time::sleep(settle).await;
    Ok(stream)
}

async fn connect(place: &ParsedAddress) -> io::Result<DiscardingStream> {
    let options = &place.options;
    let stream: Box<dyn Stream> = match &place.line {
        Line::Tcp { host, port } => {
            let limit = options.timeout.map_or(CONNECT, |limit| limit.min(CONNECT));
            let connecting = TcpStream::connect((host.as_str(), *port));
            let stream = tokio::time::timeout(limit, connecting)
                .await
                .map_err(|_| io::Error::new(io::ErrorKind::TimedOut, tr!("no response")))??;
            stream.set_nodelay(true)?;
            Box::new(stream)
        }
        Line::Serial { path } => Box::new(open_serial(path, place.speech, options)?),
    };
    Ok(DiscardingStream(stream))
}

fn open_serial(
    path: &str,
    speech: WireProtocol,
    options: &Options,
) -> io::Result<tokio_serial::SerialStream> {
    // DL/T 645-2007 has 2400 baud with even parity; most Modbus meters leave the factory with 9600
    // baud and none.
    let (baud, parity) = match speech {
        WireProtocol::Dlt645 => (2400, Parity::Even),
        _ => (9600, Parity::None),
    };
    let parity = match options.parity.unwrap_or(parity) {
        Parity::None => tokio_serial::Parity::None,
        Parity::Odd => tokio_serial::Parity::Odd,
        Parity::Even => tokio_serial::Parity::Even,
    };
    let stop_bits = if options.two_stop_bits {
        tokio_serial::StopBits::Two
    } else {
        tokio_serial::StopBits::One
    };
    let port = tokio_serial::new(path, options.baud.unwrap_or(baud))
        .parity(parity)
        .stop_bits(stop_bits)
        .data_bits(tokio_serial::DataBits::Eight);
    Ok(port.open_native_async()?)
}

/// A stream that discards unread input before each write. Otherwise a response that arrives after
/// its timeout would be mistaken for the next one, which a serial protocol cannot detect.
#[derive(Debug)]
pub(crate) struct DiscardingStream(Box<dyn Stream>);

impl DiscardingStream {
    fn discard(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        let mut discarded = 0;
        let mut bytes = [0; 512];
        loop {
            let mut buffer = ReadBuf::new(&mut bytes);
            match Pin::new(&mut self.0).poll_read(context, &mut buffer) {
                Poll::Pending => return Ok(()),
                Poll::Ready(Err(error)) => return Err(error),
                Poll::Ready(Ok(())) if buffer.filled().is_empty() => {
                    return Err(io::ErrorKind::ConnectionAborted.into());
                }
                Poll::Ready(Ok(())) => discarded += buffer.filled().len(),
            }
            if discarded > STALE_BYTES_MAX {
                return Err(io::Error::other(tr!(
                    "the device is sending unsolicited data"
                )));
            }
        }
    }
}

impl AsyncRead for DiscardingStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_read(context, buffer)
    }
}

impl AsyncWrite for DiscardingStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if let Err(error) = self.discard(context) {
            return Poll::Ready(Err(error));
        }
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}
