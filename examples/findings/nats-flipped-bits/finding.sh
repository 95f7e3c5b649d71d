# Nothing is written after the load, so a read that is seconds stale has found a key missing.
symptom='any(.staleness[]; .age_max_ns > 4e9)'
shows nats-server
