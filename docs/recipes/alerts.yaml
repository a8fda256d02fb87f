# Alert rules for the metrics of kafsck scrub. promtool test rules alerts_test.yaml
groups:
  - name: kafsck
    rules:
      - alert: KafsckErrorOpen
        expr: kafsck_findings{severity="error"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} errors in Kafka logs or indexes"
          description: >-
            The journal of kafsck-scrub names the files. Fix an index with kafsck rebuild-index. For a log,
            another replica may be intact: compare the digests of all brokers before one of them fails.
      - alert: KafsckNotRunning
        expr: time() - kafsck_scrub_last_run_timestamp_seconds > 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: no Kafka log was verified for {{ $value | humanizeDuration }}"
      - alert: KafsckFallsBehind
        expr: >-
          sum by (instance) (kafsck_verified_bytes{age="older"})
          / sum by (instance) (kafsck_verified_bytes) > 0.1
        for: 7d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the Kafka logs were not verified for four weeks"
          description: Let it run longer (--for, --bytes) or read faster (--rate-limit).
      # A scrub that never worked writes no metrics. Change role="kafka" so that it selects
      # the node exporters of your brokers: otherwise this fires only if no broker has any.
      - alert: KafsckNeverRan
        expr: >-
          (up{role="kafka"} == 1 unless on (instance) kafsck_scrub_last_run_timestamp_seconds)
          or absent(kafsck_scrub_last_run_timestamp_seconds)
        for: 2d
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.instance "all brokers" }}: no scrub has written metrics'
      # New data always waits for its turn, so age="never" only counts if no pass ends.
      - alert: KafsckNeverVerified
        expr: >-
          kafsck_verified_bytes{age="never"} > 0
          and on (instance) time() - kafsck_scrub_last_pass_timestamp_seconds > 28 * 86400
        for: 35d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize }}B of Kafka logs were never verified"
