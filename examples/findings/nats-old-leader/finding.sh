symptom='any(.promises[]; .promise == "monotonic-reads" and .held == false)'
shows nats-server
