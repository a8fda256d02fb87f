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
      - alert: KafsckIncomplete
        expr: kafsck_scrub_last_run_incomplete > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: kafsck scrub could not check all Kafka logs"
          description: The journal of kafsck-scrub names the paths that it can't read, and the logs that may lack records.
      # A run that takes days is a matter for KafsckCannotKeepUp.
      - alert: KafsckNotRunning
        expr: >-
          time() - kafsck_scrub_last_run_timestamp_seconds > 3 * 86400
          unless time() - kafsck_scrub_last_run_timestamp_seconds - kafsck_scrub_last_run_duration_seconds <= 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: no Kafka log was verified for {{ $value | humanizeDuration }}"
      # With --bytes or --for, a run leaves new data unread. With too low a rate, it takes more than a day instead.
      - alert: KafsckCannotKeepUp
        expr: >-
          kafsck_scrub_behind_bytes > 0
          or max_over_time(kafsck_scrub_last_run_duration_seconds[2d]) > 86400
        for: 4d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the broker writes more than kafsck scrub reads, so data may expire unverified"
          description: Raise --rate-limit (RATE_LIMIT in /etc/default/kafsck), and --bytes or --for if you have set them.
      - alert: KafsckFallsBehind
        expr: >-
          sum by (instance) (kafsck_scrub_overdue_bytes)
          / sum by (instance) (kafsck_verified_bytes) > 0.1
        for: 7d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the Kafka logs were not verified within the period"
          description: Let it run longer (--for, --bytes) or read faster (--rate-limit), or choose a longer period (--every).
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
      # The data that the first run finds waits for its turn, so age="never" only counts if no pass ends in time.
      - alert: KafsckNeverVerified
        expr: >-
          kafsck_verified_bytes{age="never"} > 0
          and on (instance) time() - kafsck_scrub_last_pass_timestamp_seconds > 28 * 86400
          and on (instance) kafsck_scrub_overdue_bytes > 0
        for: 35d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize }}B of Kafka logs were never verified"
