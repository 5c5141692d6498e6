# Three nodes for development, without TLS or users. Their ports are published on this machine's loopback only.
#
#   packaging/build.sh linux-x64
#   docker compose -f deploy/compose.cluster.yaml up --wait
#
# Containers of this network connect to cluster:7070 or cluster:9092. Programs on this machine connect to the same ports of localhost,
# which lead to the listener `host`. The nodes share the network of `cluster`, so they link over loopback and need no peer secret.
name: logbroker-cluster

x-container: &container
  image: ${LOGBROKER_IMAGE:-logbroker}
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  network_mode: service:cluster
  stop_grace_period: 90s

x-environment: &environment
  LOGBROKER__Listen__Insecure: "true"
  LOGBROKER__Node__Host: cluster
  LOGBROKER__Cluster__Peers: 1@127.0.0.1:7071,2@127.0.0.1:7171,3@127.0.0.1:7271

services:
  # Holds the network while nodes come and go, and logs a line whenever the health of the cluster changes.
  cluster:
    <<: *container
    build:
      context: ..
      dockerfile: deploy/Containerfile
    entrypoint: [logbroker, cluster, health, --watch]
    environment:
      LOGBROKER_SERVERS: localhost:7070,localhost:7170,localhost:7270
    # Passes while any node serves. `up --wait` refuses a service whose check is disabled.
    healthcheck:
      test: [CMD, logbroker, topic, list, --timeout, 10s]
    ports:
      - 127.0.0.1:7070:17070
      - 127.0.0.1:7080:7080
      - 127.0.0.1:7081:8081
      - 127.0.0.1:9092:19092
      - 127.0.0.1:7170:17170
      - 127.0.0.1:7180:7180
      - 127.0.0.1:7181:8181
      - 127.0.0.1:9192:19192
      - 127.0.0.1:7270:17270
      - 127.0.0.1:7280:7280
      - 127.0.0.1:7281:8281
      - 127.0.0.1:9292:19292

  node1:
    <<: *node
    environment:
      <<: *environment
      LOGBROKER__Node__Id: "1"
      LOGBROKER__Listen__Grpc: 0.0.0.0:7070
      LOGBROKER__Listen__Http: 0.0.0.0:7080
      LOGBROKER__Listen__Registry: 0.0.0.0:8081
      LOGBROKER__Listen__Kafka: 0.0.0.0:9092
      LOGBROKER__Listeners__Grpc: host://:17070
      LOGBROKER__Listeners__Kafka: host://:19092
      LOGBROKER__Listeners__AdvertisedGrpc: host://localhost:7070
      LOGBROKER__Listeners__AdvertisedKafka: host://localhost:9092
    volumes:
      - data1:/var/lib/logbroker

  node2:
    <<: *node
    environment:
      <<: *environment
      LOGBROKER__Node__Id: "2"
      LOGBROKER__Listen__Grpc: 0.0.0.0:7170
      LOGBROKER__Listen__Http: 0.0.0.0:7180
      LOGBROKER__Listen__Registry: 0.0.0.0:8181
      LOGBROKER__Listen__Kafka: 0.0.0.0:9192
      LOGBROKER__Listeners__Grpc: host://:17170
      LOGBROKER__Listeners__Kafka: host://:19192
      LOGBROKER__Listeners__AdvertisedGrpc: host://localhost:7170
      LOGBROKER__Listeners__AdvertisedKafka: host://localhost:9192
    volumes:
      - data2:/var/lib/logbroker

  node3:
    <<: *node
    environment:
      <<: *environment
      LOGBROKER__Node__Id: "3"
      LOGBROKER__Listen__Grpc: 0.0.0.0:7270
      LOGBROKER__Listen__Http: 0.0.0.0:7280
      LOGBROKER__Listen__Registry: 0.0.0.0:8281
      LOGBROKER__Listen__Kafka: 0.0.0.0:9292
      LOGBROKER__Listeners__Grpc: host://:17270
      LOGBROKER__Listeners__Kafka: host://:19292
      LOGBROKER__Listeners__AdvertisedGrpc: host://localhost:7270
      LOGBROKER__Listeners__AdvertisedKafka: host://localhost:9292
    volumes:
      - data3:/var/lib/logbroker

volumes:
  data1:
  data2:
  data3:
