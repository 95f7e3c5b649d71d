# After the Compose example of github.com/nats-io/nats.docs, with JetStream added: three servers from an image without a
# shell. Only the first publishes ports.
x-server: &server
  image: ${IMAGE_nats}
  dns: 127.0.0.1

services:
  nats1:
    <<: *server
    command: >
      --name nats1 --jetstream --store_dir /data --http_port 8222 --cluster_name shop --cluster nats://0.0.0.0:6222
      --routes nats://nats2:6222,nats://nats3:6222
    ports: ["127.0.0.1:${PORT1}:4222", "127.0.0.1:${PORT2}:8222"]
  nats2:
    <<: *server
    command: >
      --name nats2 --jetstream --store_dir /data --http_port 8222 --cluster_name shop --cluster nats://0.0.0.0:6222
      --routes nats://nats3:6222,nats://nats1:6222
  nats3:
    <<: *server
    command: >
      --name nats3 --jetstream --store_dir /data --http_port 8222 --cluster_name shop --cluster nats://0.0.0.0:6222
      --routes nats://nats1:6222,nats://nats2:6222
