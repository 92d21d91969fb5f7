# docker compose up                   Interleave with PostgreSQL; open the link that it prints
# docker compose --profile full up    also Kafka and ZooKeeper
# docker compose --profile full down  removes the containers of either; a plain `down` would leave those two
#
# INTERLEAVE_PORT chooses another port than 3000. Only this machine can reach it.
name: interleave

services:
  interleave:
    build: .
    image: interleave
    pull_policy: never
    ports:
      - 127.0.0.1:${INTERLEAVE_PORT:-3000}:3000
    environment:
      INTERLEAVE_HOST: localhost:${INTERLEAVE_PORT:-3000}
    volumes:
      - data:/data
    cap_drop: [ALL]
    depends_on:
      kafka: { condition: service_healthy, required: false }
      zookeeper: { condition: service_healthy, required: false }
    # A profile cannot change another service's settings, so this names the engines whose containers run.
    # It uses their aliases, because the bare name `kafka` could be a server of your own network.
    entrypoint:
      - tini
      - --
      - sh
      - -c
      - |
        for engine in kafka:9092 zookeeper:2181; do
          name=$${engine%:*}
          if getent hosts "$$name.interleave.internal" >/dev/null; then
            set -- "$$@" --engine "$$name=$$name.interleave.internal:$${engine#*:}"
          fi
        done
        exec interleave "$$@"
      - sh
    command: [serve, --solo]

  kafka:
    profiles: [full]
    image: docker.io/apache/kafka:4.4.0
    attach: false
    networks:
      default:
        aliases: [kafka.interleave.internal]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://localhost:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka.interleave.internal:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: 1
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      # With the defaults, each rebalance and each lost consumer would cost seconds.
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_GROUP_MIN_SESSION_TIMEOUT_MS: 100
    healthcheck:
      test: [CMD, bash, -c, ': </dev/tcp/127.0.0.1/9092']
      interval: 2s
      start_period: 2m

  zookeeper:
    profiles: [full]
    image: docker.io/library/zookeeper:3.9
    attach: false
    networks:
      default:
        aliases: [zookeeper.interleave.internal]
    environment:
      # A session lasts at least two ticks, and the labs' leases are short. Each actor has its own connection.
      ZOO_TICK_TIME: 100
      # Locks need not survive a power cut, and waiting for a slow disk could let a session expire.
      ZOO_CFG_EXTRA: maxSessionTimeout=30000 forceSync=no
      ZOO_MAX_CLIENT_CNXNS: 0
      ZOO_ADMINSERVER_ENABLED: 'false'
    healthcheck:
      test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/2181 && echo srvr >&3 && grep -q Mode <&3']
      interval: 2s
      start_period: 2m

volumes:
  data:
