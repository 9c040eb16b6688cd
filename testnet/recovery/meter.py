"""Modbus TCP devices: a meter with the `generic-integer` profile, and a SunSpec inverter."""

import socketserver
import struct
import threading
from collections.abc import Callable

SUNSPEC_START = 40_000


def serve(
    imported_wh: Callable[[], int], port: int = 0, watts: int = 3_600, host: str = "127.0.0.1"
) -> str:
    """Serves a meter until the process ends, and returns the device's address."""
    return serve_registers(lambda: struct.pack(">iQQ", watts, imported_wh(), 0), 0, host, port)


def serve_inverter(
    generated_wh: Callable[[], int], watts: int, host: str, serial: bytes = b"7"
) -> str:
    """The same for an inverter with the common model and the three-phase model, 103."""

    def registers() -> bytes:
        identity = (b"Wattle", b"Roof", b"", b"1", serial)
        common = struct.pack(">HH32s32s16s16s32sHH", 1, 66, *identity, 1, 0)
        inverter = bytearray(b"\xff" * 100)
        struct.pack_into(">hh", inverter, 24, watts // 10, 1)
        struct.pack_into(">Ih", inverter, 44, generated_wh(), 0)
        struct.pack_into(">H", inverter, 72, 4)
        return b"SunS" + common + struct.pack(">HH", 103, 50) + inverter + b"\xff\xff\0\0"

    return serve_registers(registers, SUNSPEC_START, host, 0)


def serve_registers(registers: Callable[[], bytes], start: int, host: str, port: int) -> str:
    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            while len(request := self.rfile.read(12)) == 12:
                first, count = struct.unpack(">HH", request[8:])
                data = registers()[2 * (first - start) :][: 2 * count] if first >= start else b""
                body = request[6:8] + bytes([len(data)]) + data
                if len(data) < 2 * count:
                    body = bytes([request[6], request[7] | 0x80, 2])
                self.wfile.write(request[:4] + struct.pack(">H", len(body)) + body)

    server = socketserver.ThreadingTCPServer((host, port), Handler)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"tcp://{host}:{server.server_address[1]}/1"
