rule_files: [alerts.yaml]
evaluation_interval: 1h
tests:
  - interval: 1h
    input_series:
      - {series: 'kafsck_findings{instance="a",severity="error"}', values: "0x5 2x200"}
      - {series: 'kafsck_findings{instance="b",severity="error"}', values: "0x205"}
      - {series: 'kafsck_findings{instance="b",severity="warning"}', values: "1x205"}
      - {series: 'kafsck_scrub_last_run_incomplete{instance="a"}', values: "0x205"}
      - {series: 'kafsck_scrub_last_run_incomplete{instance="b"}', values: "1x205"}
      - {series: 'kafsck_scrub_last_run_timestamp_seconds{instance="a"}', values: "0x205"}
      - {series: 'kafsck_scrub_last_run_timestamp_seconds{instance="b"}', values: "0+3600x205"}
      - {series: 'kafsck_verified_bytes{instance="a",age="1d"}', values: "80x205"}
      - {series: 'kafsck_verified_bytes{instance="a",age="older"}', values: "20x205"}
      - {series: 'kafsck_verified_bytes{instance="b",age="never"}', values: "100x205"}
      - {series: 'kafsck_scrub_overdue_bytes{instance="a"}', values: "20x205"}
      - {series: 'kafsck_scrub_overdue_bytes{instance="b"}', values: "0x205"}
    alert_rule_test:
      - alertname: KafsckErrorOpen
        eval_time: 4h
        exp_alerts: []
      - alertname: KafsckErrorOpen
        eval_time: 10h
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "a: 2 errors in Kafka logs or indexes"
              description: "The journal of kafsck-scrub names the files. Fix an index with kafsck rebuild-index. For a log, another replica may be intact: compare the digests of all brokers before one of them fails."
      - alertname: KafsckIncomplete
        eval_time: 4h
        exp_alerts:
          - exp_labels: {instance: b, severity: warning}
            exp_annotations:
              summary: "b: kafsck scrub could not check all Kafka logs"
              description: The journal of kafsck-scrub names the paths that it can't read, and the logs that may lack records.
      - alertname: KafsckNotRunning
        eval_time: 80h
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "a: no Kafka log was verified for 3d 8h 0m 0s"
      - alertname: KafsckFallsBehind
        eval_time: 100h
        exp_alerts: []
      - alertname: KafsckFallsBehind
        eval_time: 200h
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "a: 20% of the Kafka logs were not verified within the period"
              description: Let it run longer (--for, --bytes) or read faster (--rate-limit), or choose a longer period (--every).
  # Broker a has too low a limit, and b too low a rate. Broker c has caught up after a peak, and d had one long run.
  - interval: 1h
    input_series:
      - {series: 'kafsck_scrub_behind_bytes{instance="a"}', values: "5000x170"}
      - {series: 'kafsck_scrub_behind_bytes{instance="b"}', values: "9x29 0x9 9x29 0x9 9x29 0x9 9x29 0x20"}
      - {series: 'kafsck_scrub_last_run_duration_seconds{instance="b"}', values: "0+3600x39 0+3600x39 0+3600x39 0+3600x50"}
      - {series: 'kafsck_scrub_behind_bytes{instance="c"}', values: "5000x72 0x97"}
      - {series: 'kafsck_scrub_behind_bytes{instance="d"}', values: "9x29 0x140"}
      - {series: 'kafsck_scrub_last_run_duration_seconds{instance="d"}', values: "0+3600x30 7200x139"}
    alert_rule_test:
      - alertname: KafsckCannotKeepUp
        eval_time: 95h
        exp_alerts: []
      - alertname: KafsckCannotKeepUp
        eval_time: 97h
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "a: the broker writes more than kafsck scrub reads, so data may expire unverified"
              description: Raise --rate-limit (RATE_LIMIT in /etc/default/kafsck), and --bytes or --for if you have set them.
          - exp_labels: {instance: b, severity: warning}
            exp_annotations:
              summary: "b: the broker writes more than kafsck scrub reads, so data may expire unverified"
              description: Raise --rate-limit (RATE_LIMIT in /etc/default/kafsck), and --bytes or --for if you have set them.
  - interval: 1h
    input_series:
      - {series: 'up{instance="a",role="kafka"}', values: "1x60"}
      - {series: 'up{instance="b",role="kafka"}', values: "1x60"}
      - {series: 'kafsck_scrub_last_run_timestamp_seconds{instance="b"}', values: "0x60"}
      - {series: 'kafsck_verified_bytes{instance="c",age="never"}', values: "5000x1600"}
      - {series: 'kafsck_verified_bytes{instance="d",age="never"}', values: "5000x1600"}
      - {series: 'kafsck_scrub_last_pass_timestamp_seconds{instance="c"}', values: "0x1600"}
      - {series: 'kafsck_scrub_last_pass_timestamp_seconds{instance="d"}', values: "0+3600x1600"}
      - {series: 'kafsck_scrub_overdue_bytes{instance="c"}', values: "5000x1600"}
      - {series: 'kafsck_scrub_overdue_bytes{instance="d"}', values: "5000x1600"}
      # Broker e is in the first pass of a long period.
      - {series: 'kafsck_verified_bytes{instance="e",age="never"}', values: "5000x1600"}
      - {series: 'kafsck_scrub_last_pass_timestamp_seconds{instance="e"}', values: "0x1600"}
      - {series: 'kafsck_scrub_overdue_bytes{instance="e"}', values: "0x1600"}
    alert_rule_test:
      - alertname: KafsckNeverRan
        eval_time: 50h
        exp_alerts:
          - exp_labels: {instance: a, role: kafka, severity: warning}
            exp_annotations: {summary: "a: no scrub has written metrics"}
      - alertname: KafsckNeverRan
        eval_time: 120h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "all brokers: no scrub has written metrics"}
      - alertname: KafsckNeverVerified
        eval_time: 1590h
        exp_alerts:
          - exp_labels: {instance: c, age: never, severity: warning}
            exp_annotations: {summary: "c: 5kB of Kafka logs were never verified"}
