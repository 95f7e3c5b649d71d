groups:
  # The two strategies count requests differently: a Raft leader sees whole operations, while an ECC node sees only its
  # share. These rules convert both to cluster-wide operations per second.
  - name: operations
    rules:
      - record: testbed:puts:rate10s
        expr: sum(rate(testbed_puts_total[10s])) or max(rate(testbed_pre_writes_total[10s]))
      # A get of a coded value reads k elements, which may be data or parity.
      - record: testbed:gets:rate10s
        expr: >-
          sum(rate(testbed_gets_total[10s]))
          or sum(rate(testbed_data_elements_served_total[10s]) + rate(testbed_parity_elements_served_total[10s]))
          / max(testbed_data_elements)
      - record: testbed:scans:rate10s
        expr: max(rate(testbed_scans_total[10s]))
      - record: testbed:operations:rate10s
        expr: testbed:puts:rate10s + testbed:gets:rate10s + testbed:scans:rate10s

  - name: alerts
    rules:
      - alert: NodeDown
        expr: up{job="testbed"} == 0
        for: 5s
        annotations:
          summary: "{{ $labels.instance }} is not responding"
      - alert: NoLeader
        expr: count(testbed_info{strategy="raft"}) > 0 unless count(testbed_info{role="leader"})
        for: 5s
        annotations:
          summary: "Raft has no leader: nothing can be read or written"
      - alert: NotCaughtUp
        expr: testbed_caught_up == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} is missing data: the cluster may not survive another failure"
      - alert: DataLost
        expr: testbed_lost == 1
        annotations:
          summary: "{{ $labels.instance }} reports that the cluster is LOST: more nodes restarted empty than it tolerates"
      - alert: CorruptElements
        expr: increase(testbed_corrupt_elements_total[5m]) > 0
        annotations:
          summary: "{{ $labels.instance }} found elements that fail their checksum"
      - alert: LogWritesSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(testbed_log_write_micros_bucket[30s]))) > 100000
        for: 10s
        annotations:
          summary: "{{ $labels.instance }}: the p99 latency of log writes exceeds 100 ms"
