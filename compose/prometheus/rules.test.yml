# promtool test rules compose/prometheus/rules.test.yml
rule_files:
  - rules.yml
evaluation_interval: 1s

tests:
  - name: a Raft cluster counts operations at its leader
    interval: 1s
    input_series:
      - {series: 'testbed_puts_total{instance="n0"}', values: "0+100x60"}
      - {series: 'testbed_puts_total{instance="n1"}', values: "0x60"}
      - {series: 'testbed_gets_total{instance="n0"}', values: "0+900x60"}
      - {series: 'testbed_gets_total{instance="n1"}', values: "0x60"}
      - {series: 'testbed_scans_total{instance="n0"}', values: "0x60"}
      - {series: 'testbed_info{instance="n0", strategy="raft", role="leader"}', values: "1x20 stale"}
      - {series: 'testbed_info{instance="n0", strategy="raft", role="candidate"}', values: "_x21 1x40"}
    promql_expr_test:
      - expr: testbed:operations:rate10s
        eval_time: 30s
        exp_samples: [{labels: "testbed:operations:rate10s", value: 1000}]
    alert_rule_test:
      - {eval_time: 15s, alertname: NoLeader}
      - eval_time: 40s
        alertname: NoLeader
        exp_alerts: [{exp_annotations: {summary: "Raft has no leader: nothing can be read or written"}}]

  - name: an ECC cluster counts elements, three of which make a get
    interval: 1s
    input_series:
      - {series: 'testbed_pre_writes_total{instance="n0"}', values: "0+50x60"}
      - {series: 'testbed_pre_writes_total{instance="n1"}', values: "0+40x60"}
      - {series: 'testbed_data_elements_served_total{instance="n0"}', values: "0+200x60"}
      - {series: 'testbed_data_elements_served_total{instance="n1"}', values: "0+70x60"}
      - {series: 'testbed_parity_elements_served_total{instance="n0"}', values: "0x60"}
      - {series: 'testbed_parity_elements_served_total{instance="n1"}', values: "0+30x60"}
      - {series: 'testbed_scans_total{instance="n0"}', values: "0x60"}
      - {series: 'testbed_data_elements{instance="n0"}', values: "3x60"}
      - {series: 'testbed_caught_up{instance="n1"}', values: "0x120"}
      - {series: 'up{job="testbed", instance="n4"}', values: "1x20 0x40"}
    promql_expr_test:
      - expr: testbed:gets:rate10s
        eval_time: 30s
        exp_samples: [{labels: "testbed:gets:rate10s", value: 100}]
      - expr: testbed:operations:rate10s
        eval_time: 30s
        exp_samples: [{labels: "testbed:operations:rate10s", value: 150}]
    alert_rule_test:
      - {eval_time: 50s, alertname: NoLeader}
      - {eval_time: 50s, alertname: NotCaughtUp}
      - eval_time: 70s
        alertname: NotCaughtUp
        exp_alerts:
          - exp_labels: {instance: n1}
            exp_annotations: {summary: "n1 is missing data: the cluster may not survive another failure"}
      - eval_time: 40s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {job: testbed, instance: n4}
            exp_annotations: {summary: "n4 is not responding"}

  - name: a slow disk and a corrupt element raise alerts
    interval: 1s
    input_series:
      - {series: 'testbed_log_write_micros_bucket{instance="n2", le="100000"}', values: "0+1x60"}
      - {series: 'testbed_log_write_micros_bucket{instance="n2", le="200000"}', values: "0+10x60"}
      - {series: 'testbed_log_write_micros_bucket{instance="n2", le="+Inf"}', values: "0+10x60"}
      - {series: 'testbed_corrupt_elements_total{instance="n3"}', values: "0x20 1x40"}
      - {series: 'testbed_lost{instance="n1"}', values: "0x20 1x40"}
    alert_rule_test:
      - eval_time: 50s
        alertname: LogWritesSlow
        exp_alerts:
          - exp_labels: {instance: n2}
            exp_annotations: {summary: "n2: the p99 latency of log writes exceeds 100 ms"}
      - eval_time: 30s
        alertname: CorruptElements
        exp_alerts:
          - exp_labels: {instance: n3}
            exp_annotations: {summary: "n3 found elements that fail their checksum"}
      - {eval_time: 10s, alertname: DataLost}
      - eval_time: 30s
        alertname: DataLost
        exp_alerts:
          - exp_labels: {instance: n1}
            exp_annotations: {summary: "n1 reports that the cluster is LOST: more nodes restarted empty than it tolerates"}
