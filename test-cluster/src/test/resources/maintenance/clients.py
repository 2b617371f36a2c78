"""Clients that keep their sockets. Each prints a line for every request: ok or failed, and its name."""
import http.client
import os
import socket
import threading
import time


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def get(connection):
    """Retries only if a reused connection closes before any response."""
    reused = connection.sock is not None
    try:
        connection.request("GET", "/hostname")
        response = connection.getresponse()
    except ConnectionError:
        if not reused:
            raise
        connection.close()
        return get(connection)
    if not response.read() or response.status != 200:
        raise OSError(f"status {response.status}")


def ask_http(port, pooled):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=40)
    name = f"http-{port}-{'pooled' if pooled else 'new'}"
    while True:
        try:
            get(connection)
            say("ok", name)
        except (OSError, http.client.HTTPException) as error:
            say("failed", name, time.strftime("%T"), repr(error))
            connection.close()
        if not pooled:
            connection.close()
        time.sleep(0.1)


def ask_dns(node):
    """No balancer is in front of these, so only their recovery counts."""
    client = socket.socket(type=socket.SOCK_DGRAM)
    client.settimeout(1)
    client.connect((f"10.99.0.{node}", 8053))
    while True:
        try:
            client.send(b"id\1\0\0\1\0\0\0\0\0\0\4test\0\0\1\0\1")
            client.recv(512)
            say("ok", f"dns-n{node}")
        except OSError:
            pass
        time.sleep(0.2)


for arguments in (8081, True), (8081, False), (8082, True), (8082, False):
    threading.Thread(target=ask_http, args=arguments).start()
for number in 1, 2, 3:
    threading.Thread(target=ask_dns, args=(number,)).start()
