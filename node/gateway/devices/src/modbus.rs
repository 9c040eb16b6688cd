//! Registers of a Modbus device, read and written over TCP or a serial line.

use std::io;

use tokio::time::Instant;
use tokio_modbus::client::{Client, Context, rtu, tcp};
use tokio_modbus::prelude::{ExceptionCode, Request, Response, Slave, SlaveContext};
use tokio_modbus::{Error, ProtocolError};

use crate::address::{ParsedAddress, WireProtocol};
use crate::echo::EchoFilter;
use crate::error::DeviceError;
use crate::layout::Span;
use crate::line::{self, RequestTiming};
use crate::point::Image;
use crate::profile::RegisterTable;
use tr::tr;

/// A connection to a Modbus device, which is opened on demand and reopened after a failure.
pub(crate) struct Bus {
    place: ParsedAddress,
    pub(crate) manners: RequestTiming,
    context: Option<Context>,
    /// When the device can take the next request.
    ready: Option<Instant>,
}

/// Why one request failed.
enum Failure {
    /// The request can be retried on the same connection.
    Again(DeviceError),
    /// The request can be retried on a new connection.
    Broken(DeviceError),
    /// An unrelated frame arrived, and the real response may still follow.
    Stray(DeviceError),
    /// Retrying would not help.
    Final(DeviceError),
}

impl Bus {
    pub(crate) fn new(place: ParsedAddress, manners: RequestTiming) -> Bus {
        let context = None;
        let ready = None;
        Bus {
            place,
            manners,
            context,
            ready,
        }
    }

    pub(crate) fn place(&self) -> &ParsedAddress {
        &self.place
    }

    /// Closes the connection, so that other clients can reach the device.
    pub(crate) fn release(&mut self) {
        self.context = None;
    }

    /// Whether the next request would have to wait for late RTU responses to pass.
    pub(crate) fn is_draining(&self) -> bool {
        self.ready
            .is_some_and(|ready| ready > Instant::now() + self.manners.pause)
    }

    /// Reads registers, retrying if the device is busy, silent or disconnected.
    pub(crate) async fn words(
        &mut self,
        unit: u8,
        table: RegisterTable,
        first: u16,
        count: u16,
    ) -> Result<Vec<u16>, DeviceError> {
        let request = match table {
            RegisterTable::Holding => Request::ReadHoldingRegisters(first, count),
            RegisterTable::Input => Request::ReadInputRegisters(first, count),
        };
        self.request_with_retries(unit, &request, first, count)
            .await
    }

    /// Writes registers, retrying if the device is busy, silent or disconnected. Writes are
    /// idempotent.
    pub(crate) async fn write(
        &mut self,
        unit: u8,
        first: u16,
        words: &[u16],
    ) -> Result<(), DeviceError> {
        // Some devices accept a single register only through Write Single Register.
        let request = match words {
            [word] => Request::WriteSingleRegister(first, *word),
            _ => Request::WriteMultipleRegisters(first, words.to_vec().into()),
        };
        let count = words.len() as u16;
        self.request_with_retries(unit, &request, first, count)
            .await?;
        Ok(())
    }

    /// Sends a request with retries. Returns the registers read, which is none for a write.
    async fn request_with_retries(
        &mut self,
        unit: u8,
        request: &Request<'static>,
        first: u16,
        count: u16,
    ) -> Result<Vec<u16>, DeviceError> {
        let mut attempts = 0;
        let mut timeouts = 0;
        let is_rtu = self.place.speech == WireProtocol::ModbusRtu;
        let result = loop {
            attempts += 1;
            let (error, is_broken, is_stray) =
                match self.ask(unit, request.clone(), first, count).await {
                    Ok(words) => break Ok(words),
                    Err(Failure::Final(error)) => break Err(error),
                    Err(Failure::Again(error)) => (error, false, false),
                    Err(Failure::Stray(error)) => (error, false, is_rtu),
                    Err(Failure::Broken(error)) => (error, true, false),
                };
            if is_stray {
                // RTU has no transaction IDs, so the real response must not meet the next request.
                tokio::time::sleep(self.manners.deadline()).await;
            }
            let is_timeout = is_stray || matches!(error, DeviceError::Silent { .. });
            timeouts += u32::from(is_timeout);
            let is_last = self.manners.is_exhausted(attempts, timeouts);
            // Some devices drop the first request on a connection, so only a timeout on a later
            // attempt causes a reconnect.
            if is_broken || is_last || is_timeout && attempts >= 2 {
                self.context = None;
            }
            if is_last {
                break Err(error);
            }
            if !is_timeout {
                tokio::time::sleep(self.manners.pause * attempts * 10).await;
            }
        };
        // Even a success may be the late response to an earlier attempt.
        if timeouts > 0 {
            self.wait_out_late_responses();
        }
        result
    }

    /// Delays the next request until late responses have passed, because RTU cannot distinguish
    /// them from the next response.
    fn wait_out_late_responses(&mut self) {
        if self.place.speech == WireProtocol::ModbusRtu {
            self.ready = Some(Instant::now() + self.manners.timeout * 2);
        }
    }

    /// Reads all spans, skipping optional ones that the device rejects.
    pub(crate) async fn image(
        &mut self,
        unit: u8,
        table: RegisterTable,
        spans: &[Span],
    ) -> Result<Image, DeviceError> {
        let mut image = Image::default();
        for span in spans {
            match self.words(unit, table, span.first, span.words).await {
                Ok(words) => image.add(span.first, words),
                Err(DeviceError::Refused { .. }) if span.is_optional => {}
                Err(error) => return Err(error),
            }
        }
        Ok(image)
    }

    async fn ask(
        &mut self,
        unit: u8,
        request: Request<'static>,
        first: u16,
        count: u16,
    ) -> Result<Vec<u16>, Failure> {
        if let Some(ready) = self.ready {
            tokio::time::sleep_until(ready).await;
        }
        let context = match &mut self.context {
            Some(context) => context,
            none => none.insert(connect(&self.place, self.manners).await?),
        };
        context.set_slave(Slave(unit));
        let answer = tokio::time::timeout(self.manners.deadline(), context.call(request)).await;
        self.ready = Some(Instant::now() + self.manners.pause);
        let at = || self.place.at.clone();
        let odd = |reason: String| DeviceError::Odd { at: at(), reason };
        let answer = answer.map_err(|_| Failure::Again(DeviceError::Silent { at: at() }))?;
        let response = match answer {
            Ok(Ok(response)) => response,
            Ok(Err(exception)) => {
                let what = tr!(
                    "registers {first} to {}",
                    first.saturating_add(count - 1),
                    first
                );
                return Err(refusal(at(), what, exception));
            }
            // A response to an earlier request, or to another client's.
            Err(Error::Protocol(ProtocolError::HeaderMismatch { message, .. })) => {
                return Err(Failure::Stray(odd(message)));
            }
            Err(Error::Protocol(error)) => return Err(Failure::Stray(odd(error.to_string()))),
            Err(Error::Transport(error))
                if error.kind() == io::ErrorKind::InvalidData
                    && self.place.speech == WireProtocol::ModbusRtu =>
            {
                self.context = None;
                return Err(Failure::Stray(odd(error.to_string())));
            }
            Err(Error::Transport(error)) => {
                return Err(Failure::Broken(match error.kind() {
                    io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => {
                        odd(error.to_string())
                    }
                    _ => DeviceError::Closed { at: at() },
                }));
            }
        };
        match response {
            Response::ReadHoldingRegisters(words) | Response::ReadInputRegisters(words)
                if words.len() == usize::from(count) =>
            {
                Ok(words)
            }
            Response::ReadHoldingRegisters(words) | Response::ReadInputRegisters(words) => {
                let reason = tr!(
                    "received {} registers, expected {count}",
                    words.len(),
                    count
                );
                Err(Failure::Stray(odd(reason)))
            }
            Response::WriteSingleRegister(..) | Response::WriteMultipleRegisters(..) => {
                Ok(Vec::new())
            }
            _ => Err(Failure::Broken(odd(tr!("no registers")))),
        }
    }
}

async fn connect(place: &ParsedAddress, manners: RequestTiming) -> Result<Context, Failure> {
    let stream = line::open(place, manners.settle).await;
    let stream = stream.map_err(Failure::Broken)?;
    let stream = EchoFilter::new(stream, place.speech == WireProtocol::ModbusTcp);
    Ok(match place.speech {
        WireProtocol::ModbusTcp => tcp::attach(stream),
        _ => rtu::attach(stream),
    })
}

/// Classifies a Modbus exception.
fn refusal(at: String, what: String, exception: ExceptionCode) -> Failure {
    match exception {
        ExceptionCode::ServerDeviceBusy | ExceptionCode::Acknowledge => {
            Failure::Again(DeviceError::Busy { at })
        }
        // A Modbus gateway reports that the target device does not respond.
        ExceptionCode::GatewayPathUnavailable | ExceptionCode::GatewayTargetDevice => {
            Failure::Again(DeviceError::Silent { at })
        }
        _ => Failure::Final(DeviceError::Refused {
            at,
            what,
            reason: exception.to_string(),
        }),
    }
}
