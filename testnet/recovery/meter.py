"""A Modbus TCP meter on loopback with the `generic-integer` profile."""

import socketserver
import struct
import threading
from collections.abc import Callable


def serve(imported_wh: Callable[[], int], port: int = 0) -> str:
    """Serves until the process ends, and returns the device's address."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            while len(request := self.rfile.read(12)) == 12:
                first, count = struct.unpack(">HH", request[8:])
                data = struct.pack(">iQQ", 3600, imported_wh(), 0)[2 * first :][: 2 * count]
                body = request[6:8] + bytes([len(data)]) + data
                self.wfile.write(request[:4] + struct.pack(">H", len(body)) + body)

    server = socketserver.ThreadingTCPServer(("127.0.0.1", port), Handler)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"tcp://127.0.0.1:{server.server_address[1]}/1"
