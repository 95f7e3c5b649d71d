"""SQLite as an embedded store: store.py DIRECTORY SYNCHRONOUS. See docs/guides/test-your-store.md."""
import json, sqlite3, sys

db = sqlite3.connect(sys.argv[1] + "/kv.db", isolation_level=None)
db.executescript(f"""pragma synchronous = {sys.argv[2]}; pragma journal_mode = wal;
                     create table if not exists kv (key text primary key, value text)""")

def answer(request):
    if request["type"] == "read":
        row = db.execute("select value from kv where key = :key", request).fetchone()
        return {"type": "read_ok", "value": row and row[0]}
    if request["type"] == "write":
        db.execute("replace into kv values (:key, :value)", request)
        return {"type": "write_ok"}
    if request["type"] == "scan":
        rows = db.execute("select key, value from kv where key >= :key order by key limit :limit", request)
        return {"type": "scan_ok", "entries": rows.fetchall()}
    return {"type": "error", "code": 10, "text": "not supported"}

for line in sys.stdin:
    request = json.loads(line)["body"]
    print(json.dumps({"body": {"in_reply_to": request["msg_id"], **answer(request)}}), flush=True)
