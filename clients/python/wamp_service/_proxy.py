"""Tunnels through an HTTP proxy (RFC 9110, section 9.3.6).

Autobahn's own tunnel has neither passwords nor TLS, and that of http.client blocks and cannot be canceled.
"""

import asyncio
import base64
import re
import socket
from urllib.parse import unquote_to_bytes, urlsplit

from ._sockets import connect

_MAX_HEAD = 64 << 10
_END_OF_HEAD = re.compile(rb"\n\r?\n")
_STATUS = re.compile(rb"HTTP/1\.\d (\d{3}[ -~]{0,100})")


class Proxy:
    """An HTTP proxy. str() omits the password, but the ValueError for a bad URL may quote it."""

    def __init__(self, address: str) -> None:
        url = urlsplit(address)
        if (
            url.scheme != "http"
            or not url.hostname
            or url.port == 0
            or url.path.strip("/")
            or url.query
            or url.fragment
        ):
            raise ValueError("not the URL of an HTTP proxy")
        self._host = url.hostname
        self._port = url.port or 80
        self._authorization = ""
        if url.username is not None:
            credentials = base64.b64encode(unquote_to_bytes(f"{url.username}:{url.password or ''}"))
            self._authorization = f"Proxy-Authorization: Basic {credentials.decode()}\r\n"

    def __str__(self) -> str:
        return f"the proxy {_authority(self._host, self._port)}"

    async def connect(self, host: str, port: int) -> socket.socket:
        """Returns a tunnel to a host, whose name the proxy looks up."""
        try:
            sock = await connect(self._host, self._port)
        except OSError as error:
            raise ConnectionError(f"cannot reach {self}: {error}") from error
        try:
            await self._open_tunnel(sock, _authority(host.encode("idna").decode(), port))
        except BaseException:
            sock.close()
            raise
        return sock

    async def _open_tunnel(self, sock: socket.socket, target: str) -> None:
        request = f"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{self._authorization}\r\n"
        try:
            await asyncio.get_running_loop().sock_sendall(sock, request.encode())
            status = await _read_status(sock)
        except OSError as error:
            raise ConnectionError(f"{self} failed: {error}") from error
        if not status.startswith("2"):
            raise ConnectionError(f"{self} answered {status}")


async def _read_status(sock: socket.socket) -> str:
    """Reads the proxy's response header and returns its status.

    A router never sends first, so this cannot consume bytes of the tunnel.
    """
    head = b""
    while not _END_OF_HEAD.search(head):
        if len(head) > _MAX_HEAD:
            raise ConnectionError("its answer is too long")
        data = await asyncio.get_running_loop().sock_recv(sock, _MAX_HEAD)
        if not data:
            raise ConnectionError("it closed the connection")
        head += data
    status = _STATUS.match(head)
    if not status:
        raise ConnectionError("its answer is not HTTP")
    return status[1].decode()


def _authority(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
