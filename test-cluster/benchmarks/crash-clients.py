#!/usr/bin/env python3
"""crash-clients.py ADDRESS PORT RATE: 1,000 connections to redis, each with RATE requests a second.

Prints "open" when they are. After SIGUSR1 it prints how many of them still get the right response.
"""
import asyncio
import random
import signal
import sys

address, port, rate = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])


async def survives(reader, writer, over):
    await (asyncio.sleep(random.random()) if rate else over.wait())
    due = asyncio.get_running_loop().time()
    try:
        while True:
            last = over.is_set()
            word = b"%08x" % random.getrandbits(32)
            writer.write(b"ECHO %s\r\n" % word)
            assert await reader.readexactly(14) == b"$8\r\n%s\r\n" % word
            if last:
                return True
            now = asyncio.get_running_loop().time()
            due = max(due + 1 / rate, now)
            await asyncio.sleep(due - now)
    except ConnectionError:
        return False


async def main():
    over = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, over.set)
    connections = [await asyncio.open_connection(address, port) for _ in range(1000)]
    print("open", flush=True)
    print("survived", sum(await asyncio.gather(*(survives(*each, over) for each in connections))))


asyncio.run(main())
