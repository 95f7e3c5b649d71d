# Prometheus, cAdvisor and Grafana beside the nodes of raft.yml or ecc.yml, reachable from this machine only:
#   docker compose -p testbed-ecc -f compose/ecc.yml -f compose/monitoring.yml up -d
# then open http://127.0.0.1:3000; the dashboard needs no login.

services:
  prometheus:
    image: ${TESTBED_PROMETHEUS_IMAGE:-prom/prometheus:v2.55.1}
    networks: [testbed]
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=7d
    ports:
      - "127.0.0.1:${TESTBED_PROMETHEUS_PORT:-9090}:9090"
    volumes:
      - ./prometheus:/etc/prometheus:ro
      - prometheus-data:/prometheus

  # Measures each container from the Docker host, to complement the nodes' own metrics.
  cadvisor:
    image: ${TESTBED_CADVISOR_IMAGE:-ghcr.io/google/cadvisor:v0.60.5}
    networks: [testbed]
    privileged: true
    command:
      - --docker_only=true
      - --housekeeping_interval=1s
      - --store_container_labels=false
      - --whitelisted_container_labels=com.docker.compose.service,com.docker.compose.project
    devices: ["/dev/kmsg"]
    volumes:
      - /:/rootfs:ro
      - /var/run:/var/run:ro
      - /sys:/sys:ro
      - /var/lib/docker/:/var/lib/docker:ro
    ports:
      - "127.0.0.1:${TESTBED_CADVISOR_PORT:-8080}:8080"

  grafana:
    image: ${TESTBED_GRAFANA_IMAGE:-grafana/grafana:11.3.0}
    networks: [testbed]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/testbed.json
    ports:
      - "127.0.0.1:${TESTBED_GRAFANA_PORT:-3000}:3000"
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/etc/grafana/dashboards:ro

networks:
  testbed:

volumes:
  prometheus-data:
