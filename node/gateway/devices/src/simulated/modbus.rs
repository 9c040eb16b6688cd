//! A Modbus server with the quirks of real devices. It does its own framing, because a server built
//! on the client's library would share that library's bugs.

use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::Instant;

use super::register_bank::RegisterMap;
use super::{SharedState, serve_clients};

const REFUSED: u8 = 2;
const BUSY: u8 = 6;

/// The function that writes one register, and the one that writes several.
const WRITE_ONE: u8 = 6;
const WRITE_MANY: u8 = 16;

/// One request for registers.
struct Request {
    /// The transaction ID of a TCP frame. It is zero in RTU.
    transaction: [u8; 2],
    unit: u8,
    function: u8,
    first: u16,
    /// How many registers; in a request that writes one, its value.
    count: u16,
    /// What is written.
    words: Vec<u16>,
}

pub(super) async fn serve(
    listener: TcpListener,
    common: Arc<SharedState>,
    shape: Arc<Mutex<RegisterMap>>,
    unit: u8,
) {
    serve_clients(listener, common, move |stream, common| {
        let shape = shape.clone();
        async move { serve_connection(stream, &common, &shape, unit).await }
    })
    .await;
}

async fn serve_connection(
    mut stream: TcpStream,
    common: &SharedState,
    shape: &Mutex<RegisterMap>,
    unit: u8,
) -> io::Result<()> {
    let quirks = &common.quirks;
    let settled = Instant::now() + quirks.settles;
    let mut is_first = true;
    let mut answered = None::<Instant>;
    loop {
        let request = read_request(&mut stream, quirks.rtu).await?;
        let turn = common.next_request_faults();
        if turn.breaks {
            return Ok(());
        }
        let is_hasty = answered.is_some_and(|answered| answered.elapsed() < quirks.pause);
        let was_first = std::mem::replace(&mut is_first, false);
        let is_lost = was_first && quirks.swallows_first || is_hasty || Instant::now() < settled;
        if is_lost || request.unit != unit {
            continue;
        }
        if was_first && quirks.stray_first {
            let other = Request {
                unit: unit + 1,
                words: Vec::new(),
                ..request
            };
            stream
                .write_all(&frame(&other, Ok(vec![4, 0, 0, 0, 0]), quirks.rtu))
                .await?;
        }
        let late = if was_first {
            quirks.first_late
        } else {
            Duration::ZERO
        };
        tokio::time::sleep(quirks.slow + late).await;
        let answer = if turn.is_busy {
            Err(BUSY)
        } else {
            answer(&request, common, shape)
        };
        let bytes = turn.maybe_corrupt(frame(&request, answer, quirks.rtu));
        stream.write_all(&bytes).await?;
        answered = Some(Instant::now());
    }
}

/// The response's bytes after the function code, or an exception code.
fn answer(
    request: &Request,
    common: &SharedState,
    shape: &Mutex<RegisterMap>,
) -> Result<Vec<u8>, u8> {
    let shape = shape.lock().unwrap_or_else(PoisonError::into_inner);
    let Request { first, count, .. } = *request;
    if !request.words.is_empty() {
        let end = first.saturating_add(request.words.len() as u16);
        if !(first..end).all(|at| shape.is_writable(at)) {
            return Err(REFUSED);
        }
        let mut written = common.written();
        if common.quirks.ignores != Some(first) {
            written.bank.write(first, &request.words);
        }
        written.last = Some(std::time::Instant::now());
        return Ok([first.to_be_bytes(), count.to_be_bytes()].concat());
    }
    let mut memory = shape.memory(&(common.shown)());
    memory.put(&common.written().bank);
    let words = memory.read(first, count).ok_or(REFUSED)?;
    let bytes = words.iter().flat_map(|word| word.to_be_bytes());
    Ok([(words.len() * 2) as u8].into_iter().chain(bytes).collect())
}

async fn read_request(stream: &mut TcpStream, is_rtu: bool) -> io::Result<Request> {
    let mut transaction = [0; 2];
    if !is_rtu {
        let mut header = [0; 6];
        stream.read_exact(&mut header).await?;
        transaction = [header[0], header[1]];
    }
    let mut body = vec![0; 6];
    stream.read_exact(&mut body).await?;
    if body[1] == WRITE_MANY {
        let length = stream.read_u8().await?;
        body.push(length);
        body.resize(7 + usize::from(length), 0);
        stream.read_exact(&mut body[7..]).await?;
    }
    if is_rtu {
        let mut sum = [0; 2];
        stream.read_exact(&mut sum).await?;
        if sum != check_sum(&body).to_le_bytes() {
            return Err(io::ErrorKind::InvalidData.into());
        }
    }
    let word = |at: usize| u16::from_be_bytes([body[at], body[at + 1]]);
    let first = word(2);
    let count = word(4);
    let words = match body[1] {
        WRITE_ONE => vec![count],
        WRITE_MANY => (7..body.len() - 1).step_by(2).map(word).collect(),
        _ => Vec::new(),
    };
    Ok(Request {
        transaction,
        unit: body[0],
        function: body[1],
        first,
        count,
        words,
    })
}

fn frame(request: &Request, answer: Result<Vec<u8>, u8>, is_rtu: bool) -> Vec<u8> {
    let mut body = vec![request.unit];
    match answer {
        Ok(bytes) => {
            body.push(request.function);
            body.extend(bytes);
        }
        Err(exception) => body.extend([request.function | 0x80, exception]),
    }
    if is_rtu {
        let sum = check_sum(&body).to_le_bytes();
        body.extend(sum);
        return body;
    }
    let [high, low] = request.transaction;
    let mut bytes = vec![high, low, 0, 0, 0, body.len() as u8];
    bytes.extend(body);
    bytes
}

/// The check sum of Modbus RTU: CRC-16 with the polynomial 0xA001.
fn check_sum(bytes: &[u8]) -> u16 {
    bytes.iter().fold(0xFFFF, |sum, byte| {
        (0..8).fold(sum ^ u16::from(*byte), |sum, _| match sum & 1 {
            0 => sum >> 1,
            _ => sum >> 1 ^ 0xA001,
        })
    })
}
