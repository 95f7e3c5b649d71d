# A widely copied recipe: the members announce host.docker.internal and their published ports, and the first has the highest
# priority. The service "host" stands in for Docker Desktop's forwarder, so that no port is open beyond loopback.
x-member: &member
  image: ${IMAGE_mongo}
  dns: 127.0.0.1
  dns_opt: ["timeout:1", "attempts:1"]
  # With the image's own value, the server refuses to start on Linux 6.19 and later.
  environment: {GLIBC_TUNABLES: glibc.pthread.rseq=1}

services:
  mongo1:
    <<: *member
    command: --replSet shop --bind_ip_all --port ${PORT1} --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
    ports: ["127.0.0.1:${PORT1}:${PORT1}"]
  mongo2:
    <<: *member
    command: --replSet shop --bind_ip_all --port ${PORT2} --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
    ports: ["127.0.0.1:${PORT2}:${PORT2}"]
  mongo3:
    <<: *member
    command: --replSet shop --bind_ip_all --port ${PORT3} --wiredTigerCacheSizeGB 0.25 --oplogSize 64 --quiet
    ports: ["127.0.0.1:${PORT3}:${PORT3}"]
  host:
    image: ${IMAGE_haproxy}
    dns: 127.0.0.1
    depends_on: [mongo1, mongo2, mongo3]
    networks: {default: {aliases: [host.docker.internal]}}
    command:
      - bash
      - -c
      - |
        printf '%s\n' defaults 'timeout connect 1s' 'timeout client 1h' 'timeout server 1h' >/tmp/ports.cfg
        for target in mongo1:${PORT1} mongo2:${PORT2} mongo3:${PORT3}; do
          printf '%s\n' "listen $${target%:*}" "bind :$${target#*:}" "server only $$target" >>/tmp/ports.cfg
        done
        exec -a forwarder haproxy -n 500 -f /tmp/ports.cfg
