symptom='any(.promises[]; .promise == "read-your-writes" and .held == false)'
shows nats-server
passes nats-server --system nats
