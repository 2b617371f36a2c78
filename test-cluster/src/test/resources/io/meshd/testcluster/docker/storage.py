"""Gives a node a network file system and two volume plugins.

/var/lib/gluster is an empty FUSE file system of the type fuse.glusterfs. The plugins "disk" and
"san" keep their volumes in /var/lib/NAME, and report the scopes local and global.
"""

import ctypes
import errno
import http.server
import json
import os
import socketserver
import struct
import threading


def serve_plugin(name, scope):
    class Plugin(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
            volume = (request or {}).get("Name", "")
            path = f"/var/lib/{name}/{volume}"
            if self.path.endswith(".Create"):
                os.makedirs(path, exist_ok=True)
            body = {
                "Implements": ["VolumeDriver"],
                "Capabilities": {"Scope": scope},
                "Mountpoint": path,
                "Volume": {"Name": volume, "Mountpoint": path},
            }
            if self.path.endswith(".Get") and not os.path.isdir(path):
                body = {"Err": "no such volume"}
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_):
            pass

    os.makedirs("/run/docker/plugins", exist_ok=True)
    server = socketserver.ThreadingUnixStreamServer(f"/run/docker/plugins/{name}.sock", Plugin)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def serve_fuse(path):
    """The messages are those of linux/fuse.h."""
    lookup, forget, getattr_, statfs, init, interrupt, batch_forget = 1, 2, 3, 17, 26, 36, 42
    replies = {
        init: struct.pack("4I48x", 7, 31, 0, 0),
        getattr_: struct.pack("16xQ52x2I20x", 1, 0o40755, 2),
        statfs: bytes(80),
    }
    os.makedirs(path)
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode=40000,user_id=0,group_id=0,allow_other".encode()
    if ctypes.CDLL(None, use_errno=True).mount(b"server:/a", path.encode(), b"fuse.glusterfs", 0, options):
        raise OSError(ctypes.get_errno(), "cannot mount " + path)
    while True:
        _, opcode, unique = struct.unpack_from("IIQ", os.read(device, 1 << 20))
        if opcode not in (forget, interrupt, batch_forget):
            body = replies.get(opcode, b"")
            error = 0 if body else errno.ENOENT if opcode == lookup else errno.ENOSYS
            os.write(device, struct.pack("IiQ", 16 + len(body), -error, unique) + body)


serve_plugin("disk", "local")
serve_plugin("san", "global")
serve_fuse("/var/lib/gluster")
