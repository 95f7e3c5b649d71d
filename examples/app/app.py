"""A shop that keeps its orders in Redis, with the default pool of redis-py."""
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import redis

store = redis.Redis(host="127.0.0.1", port=int(os.environ["STORE_PORT"]))


class Shop(BaseHTTPRequestHandler):
    def do_PUT(self):
        order = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(lambda: store.set(self.path, order) and (201, order))

    def do_GET(self):
        self.answer(lambda: (200, order) if (order := store.get(self.path)) else (404, b""))

    def answer(self, work):
        try:
            status, body = work()
        except redis.RedisError as error:
            status, body = 500, str(error).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("127.0.0.1", int(os.environ["SHOP_PORT"])), Shop).serve_forever()
