# Nodes are identified by their service names in the compose files, n0 to n4, for either strategy.
global:
  scrape_interval: 1s
  scrape_timeout: 900ms
  evaluation_interval: 2s

rule_files:
  - rules.yml

scrape_configs:
  - job_name: testbed
    static_configs:
      - targets: ["n0:9100", "n1:9100", "n2:9100", "n3:9100", "n4:9100"]
    relabel_configs:
      - source_labels: [__address__]
        regex: "(.*):.*"
        target_label: instance

  - job_name: cadvisor
    static_configs:
      - targets: ["cadvisor:8080"]
    metric_relabel_configs:
      # Drop the metrics of containers that are not Testbed nodes.
      - source_labels: [container_label_com_docker_compose_service]
        regex: "n[0-9]+"
        action: keep
