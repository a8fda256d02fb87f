# One broker, as a product would embed it. scenarios sets the variables.
services:
  kafka:
    image: local/kafka
    pull_policy: never
    network_mode: none
    hostname: localhost
    restart: unless-stopped
    stop_grace_period: 2m
    volumes:
      - data:/var/lib/kafka/data
    environment:
      CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qk
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@127.0.0.1:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093
      KAFKA_LOG_DIRS: ${LOG_DIR}
      KAFKA_LOG_SEGMENT_BYTES: 1048576
      KAFKA_LOG_INDEX_SIZE_MAX_BYTES: 65536
      KAFKA_LOG_RETENTION_MS: ${RETENTION_MS}
      # Retention never runs, so that expired segments are left for kafsck to find.
      KAFKA_LOG_INITIAL_TASK_DELAY_MS: 3600000
      KAFKA_LOG_RETENTION_CHECK_INTERVAL_MS: 3600000
volumes:
  data:
    driver_opts:
      type: none
      o: bind
      device: ${VOLUME}
