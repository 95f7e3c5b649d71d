"""A shop in Python: app.py DRIVER, with the environment and the log that "run" describes."""
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT = int(os.environ["STORE_PORT"])

if sys.argv[1] == "redis-py":
    import redis

    store = redis.Redis(host="127.0.0.1", port=PORT)

    def write(order):
        store.sadd("orders", order)

    def has(order):
        return store.sismember("orders", order)
else:
    from sqlalchemy import create_engine, text

    scheme = {"psycopg2": "postgresql+psycopg2", "pymysql": "mysql+pymysql"}[sys.argv[1]]
    engine = create_engine(f"{scheme}://shop:{os.environ['PASSWORD']}@127.0.0.1:{PORT}/shop")

    def write(order):
        with engine.begin() as connection:
            connection.execute(text("INSERT INTO orders VALUES (:id)"), {"id": order})

    def has(order):
        with engine.connect() as connection:
            return connection.execute(text("SELECT 1 FROM orders WHERE id = :id"), {"id": order}).first()


class Shop(BaseHTTPRequestHandler):
    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(lambda order: write(order) or 201)

    def do_GET(self):
        self.answer(lambda order: 200 if has(order) else 404)

    def answer(self, work):
        order = body = self.path.split("/")[-1]
        try:
            status = work(order)
        except Exception as error:
            status, body = 500, str(error)
        if self.command == "PUT":
            os.write(1, f"{time.time_ns() // 10**6} {status} {order}\n".encode())
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("127.0.0.1", int(os.environ["SHOP_PORT"])), Shop).serve_forever()
