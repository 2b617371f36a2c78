"""far-link.py DELAY LOSS PORT...: takes these ports off their bridge, and switches their frames itself.

Each frame is late by DELAY seconds, and lost with the probability LOSS. For kernels without netem.
"""
import collections
import random
import select
import socket
import subprocess
import sys
import time

ETH_P_ALL, SOL_PACKET, PACKET_VNET_HDR = 3, 263, 15
delay, loss = map(float, sys.argv[1:3])
ports, learned, waiting = [], {}, collections.deque()
for name in sys.argv[3:]:
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    port.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)  # ten bytes before each frame, which keep its offloads
    port.bind((name, ETH_P_ALL))
    ports.append(port)
    subprocess.run(["ip", "link", "set", name, "nomaster"], check=True)

while True:
    timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
    for port in select.select(ports, [], [], timeout)[0]:
        frame, source = port.recvfrom(1 << 17)
        if source[2] != socket.PACKET_OUTGOING and random.random() >= loss:
            learned[frame[16:22]] = [port]
            for target in learned.get(frame[10:16], ports):
                if target is not port:
                    waiting.append((time.monotonic() + delay, target, frame))
    while waiting and waiting[0][0] <= time.monotonic():
        _, target, frame = waiting.popleft()
        target.send(frame)
