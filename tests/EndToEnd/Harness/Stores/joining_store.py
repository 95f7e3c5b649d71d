"""joining_store.py PORT [--join PORT]: the first node holds the data, and the others ask it for every read.

They dial the port that it listens on, refuse writes with a bare 500, and must be told to join exactly once.
"""
import os
import sys
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

if "--join" in sys.argv:
    with open("leader", "x") as file:
        file.write(sys.argv[3])
leader = int(open("leader").read()) if os.path.exists("leader") else None
rows = {}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        if self.path == "/leader":
            self.answer(200, str(leader or sys.argv[1]).encode())
        elif leader:
            connection = HTTPConnection("127.0.0.1", leader)
            connection.request("GET", self.path)
            response = connection.getresponse()
            self.answer(response.status, response.read())
        else:
            self.answer(200 if self.path in rows else 404, rows.get(self.path, b""))

    def do_PUT(self):
        rows[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(500 if leader else 200, b"")

    def answer(self, status, body):
        self.send_response_only(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 256
ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
