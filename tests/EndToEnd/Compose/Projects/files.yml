# Two servers whose passwords are in files. The engine sends a file of over 512 bytes in chunks.
services:
  long:
    image: ${IMAGE_redis}
    command:
      - bash
      - -c
      - printf '#%0700d\nrequirepass in-the-file\n' 0 >/data/long.conf; exec redis-server /data/long.conf --protected-mode no
  unreadable:
    image: ${IMAGE_redis}
    environment: {REDIS_PASSWORD_FILE: /data}
    command: [bash, -c, "exec redis-server - <<<'requirepass unknown'"]
