# SPDX-License-Identifier: AGPL-3.0-or-later
"""A stand-in for Traefik's readTimeout, on loopback. Usage: timeout_proxy.py PORT NODE_PORT SECONDS"""
import asyncio
import contextlib
import itertools
import re
import sys

PORT, NODE_PORT, SECONDS = map(int, sys.argv[1:])
STATUSES = itertools.cycle((499, 504))  # Traefik 3.7 gives either, by a race


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer):
        head = await reader.readuntil(b"\r\n\r\n")
        length = re.search(rb"(?i)content-length: (\d+)", head)
        left = int(length[1]) if length else 0
        response, node = await asyncio.open_connection("127.0.0.1", NODE_PORT)
        node.write(head.replace(b"\r\n", b"\r\nConnection: close\r\n", 1))
        try:
            async with asyncio.timeout(SECONDS):
                while left and (piece := await reader.read(left)):
                    node.write(piece)
                    left -= len(piece)
            writer.write(await response.read())
        except TimeoutError:
            writer.write(b"HTTP/1.1 %d Error\r\nConnection: close\r\nContent-Length: 0\r\n\r\n" % next(STATUSES))
            await asyncio.sleep(0.5)  # as Go's server does before it resets the connection
        node.close()


async def main() -> None:
    await (await asyncio.start_server(forward, "127.0.0.1", PORT)).serve_forever()


asyncio.run(main())
