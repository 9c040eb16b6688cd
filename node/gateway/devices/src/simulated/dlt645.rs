//! A DL/T 645-2007 meter behind a serial server.

use std::io;
use std::sync::Arc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::{SharedState, serve_clients};
use crate::dlt645::{
    DATE, FORWARD, FROZEN, FROZEN_FORWARD, FROZEN_REVERSE, Frame, MODEL, POWER, REVERSE, TIME,
    bytes, time_bytes,
};
use crate::snapshot::{Direction, Register, Snapshot};

/// The clocks of simulated meters show China's time.
const ZONE_S: i64 = 8 * 3600;
/// Bytes of a value that go into one frame of a meter that splits its answers.
const SPLIT: usize = 2;

pub(super) async fn serve(listener: TcpListener, common: Arc<SharedState>, number: [u8; 6]) {
    serve_clients(listener, common, move |stream, common| async move {
        serve_connection(stream, &common, number).await
    })
    .await;
}

async fn serve_connection(
    mut stream: TcpStream,
    common: &SharedState,
    number: [u8; 6],
) -> io::Result<()> {
    let quirks = &common.quirks;
    let mut received = Vec::new();
    let mut is_first = true;
    loop {
        let mut bytes = [0; 256];
        let count = stream.read(&mut bytes).await?;
        if count == 0 {
            return Ok(());
        }
        received.extend(&bytes[..count]);
        while let Ok((request, end)) = Frame::find(&received) {
            received.drain(..end);
            let turn = common.next_request_faults();
            if turn.breaks {
                return Ok(());
            }
            let was_first = std::mem::replace(&mut is_first, false);
            let is_meant = request.meter == number || request.meter == [0xAA; 6];
            if !is_meant || was_first && quirks.swallows_first {
                continue;
            }
            if was_first {
                tokio::time::sleep(quirks.first_late).await;
            }
            if quirks.echoes {
                stream.write_all(&request.bytes()).await?;
            }
            let snapshot = (common.shown)();
            if let Some(answer) = answer(&request, number, &snapshot, quirks.splits) {
                stream
                    .write_all(&turn.maybe_corrupt(answer.bytes()))
                    .await?;
            }
        }
    }
}

/// The response to a request, or `None` if the meter does not understand it.
fn answer(request: &Frame, number: [u8; 6], snapshot: &Snapshot, splits: bool) -> Option<Frame> {
    let frame = |control, data| {
        let meter = number;
        Some(Frame {
            meter,
            control,
            data,
        })
    };
    if request.control == 0x13 {
        return frame(0x93, number.to_vec());
    }
    let (name, rest) = request.data.split_first_chunk::<4>()?;
    let Some(value) = value(u32::from_le_bytes(*name), snapshot) else {
        return frame(request.control | 0xC0, vec![0x02]);
    };
    match (request.control, rest) {
        (0x11, []) if !splits => frame(0x91, [&name[..], &value].concat()),
        (0x11, []) => {
            let part = &value[..SPLIT.min(value.len())];
            let more = if value.len() > SPLIT { 0x20 } else { 0 };
            frame(0x91 | more, [&name[..], part].concat())
        }
        (0x12, [count]) => {
            let from = usize::from(*count) * SPLIT;
            let part = value.get(from..(from + SPLIT).min(value.len()))?;
            let more = if value.len() > from + SPLIT { 0x20 } else { 0 };
            frame(0x92 | more, [&name[..], part, &[*count]].concat())
        }
        _ => None,
    }
}

/// The value of a data item, or `None` if the meter lacks it.
fn value(item: u32, snapshot: &Snapshot) -> Option<Vec<u8>> {
    let forward = snapshot.register(Direction::Import);
    let reverse = snapshot.register(Direction::Export);
    let total = |register: Option<&Register>| Some(bytes(register?.energy.0 / 10, 4));
    let frozen = |register: Option<&Register>| Some(bytes(register?.frozen?.energy.0 / 10, 4));
    let clock = || Some(time_bytes(snapshot.clock?, ZONE_S));
    let [_, day] = FROZEN;
    match item {
        FORWARD => total(forward),
        REVERSE => total(reverse),
        POWER => {
            let power = snapshot.power_w?;
            let mut bytes = bytes(power * 10, 3);
            bytes[2] |= if power < 0 { 0x80 } else { 0 };
            Some(bytes)
        }
        // The first byte is the weekday, which the driver ignores.
        DATE => clock().map(|[_, _, _, day, month, year]| vec![0, day, month, year]),
        TIME => clock().map(|[second, minute, hour, ..]| vec![second, minute, hour]),
        MODEL => {
            let mut letters = snapshot.identity.model.clone().into_bytes();
            letters.resize(10, b' ');
            letters.reverse();
            Some(letters)
        }
        _ if item == day => Some(time_bytes(forward?.frozen?.at, ZONE_S)[1..].to_vec()),
        _ if item == day + FROZEN_FORWARD => frozen(forward),
        _ if item == day + FROZEN_REVERSE => frozen(reverse),
        _ => None,
    }
}
