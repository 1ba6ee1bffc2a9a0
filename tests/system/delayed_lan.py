# SPDX-License-Identifier: AGPL-3.0-or-later
"""A LAN with a round trip between any two hosts. Not every kernel has netem, so a thread is the switch."""
import contextlib
import fcntl
import os
import select
import struct
import threading
import time
from collections import deque

TUNSETIFF, IFF_TAP_NO_PI = 0x400454CA, 0x1002


class DelayedLan:
    """Has the addresses 192.168.1.0/24. Connect hosts that are on no other LAN."""

    def __init__(self, round_trip):
        self.delay, self.taps, self.stop = round_trip / 2, [], threading.Event()
        self.thread = threading.Thread(target=self.forward, daemon=True)
        self.thread.start()

    def connect(self, host):
        tap = host.call(os.open, "/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", b"eth0", IFF_TAP_NO_PI))
        host.interfaces.append("eth0")
        host.addresses.append(f"192.168.1.{len(self.taps) + 1}")
        host.run("ip link set eth0 up")
        host.run(f"ip address add {host.addresses[-1]}/24 dev eth0")
        self.taps = [*self.taps, tap]
        return host

    def forward(self):
        queue, ports = deque(), {}
        while not self.stop.is_set():
            wait = max(0, queue[0][0] - time.monotonic()) if queue else 0.1
            readable = select.poll()  # select() refuses descriptors from 1024, which a long run reaches
            for tap in self.taps:
                readable.register(tap, select.POLLIN)
            for tap, _ in readable.poll(1000 * wait):
                frame = os.read(tap, 2048)
                ports[frame[6:12]] = tap
                targets = [ports[frame[:6]]] if frame[:6] in ports else [one for one in self.taps if one != tap]
                queue.extend((time.monotonic() + self.delay, target, frame) for target in targets)
            while queue and queue[0][0] <= time.monotonic():
                with contextlib.suppress(OSError):  # the host's interface is down
                    os.write(*queue.popleft()[1:])

    def close(self):
        self.stop.set()
        self.thread.join()
        for tap in self.taps:
            os.close(tap)
