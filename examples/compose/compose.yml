# Three etcd nodes that the harness does not start; etcd.json says how it injects faults.
# Nodes reach each other on a network of their own, so that one can be cut off and still serve its clients.
x-node: &node
  image: ${ETCD_IMAGE:-quay.io/coreos/etcd:v3.5.17}
  entrypoint:
    - etcd
    - --listen-client-urls=http://0.0.0.0:2379
    - --listen-peer-urls=http://0.0.0.0:2380
    - --initial-cluster=n0=http://mystore-n0.mystore-peers:2380,n1=http://mystore-n1.mystore-peers:2380,n2=http://mystore-n2.mystore-peers:2380
    - --pre-vote
  networks: [default, peers]

services:
  n0:
    <<: *node
    container_name: mystore-n0
    command:
      - --name=n0
      - --initial-advertise-peer-urls=http://mystore-n0.mystore-peers:2380
      - --advertise-client-urls=http://127.0.0.1:23790
    ports: ["127.0.0.1:23790:2379"]
  n1:
    <<: *node
    container_name: mystore-n1
    command:
      - --name=n1
      - --initial-advertise-peer-urls=http://mystore-n1.mystore-peers:2380
      - --advertise-client-urls=http://127.0.0.1:23791
    ports: ["127.0.0.1:23791:2379"]
  n2:
    <<: *node
    container_name: mystore-n2
    command:
      - --name=n2
      - --initial-advertise-peer-urls=http://mystore-n2.mystore-peers:2380
      - --advertise-client-urls=http://127.0.0.1:23792
    ports: ["127.0.0.1:23792:2379"]

networks:
  peers:
    name: mystore-peers
    internal: true
