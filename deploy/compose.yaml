# One node for development, without TLS or users. Its ports are published on this machine's loopback only.
#
#   packaging/build.sh linux-x64
#   docker compose -f deploy/compose.yaml up --wait
#
# Containers of this network connect to logbroker:7070 or logbroker:9092. Programs on this machine connect to the same ports of localhost,
# which lead to the listener `host`. The schema registry is at logbroker:8081, and at localhost:7081, so that 8081 stays free.
name: logbroker

services:
  logbroker:
    image: ${LOGBROKER_IMAGE:-logbroker}
    pull_policy: never
    build:
      context: ..
      dockerfile: deploy/Containerfile
    environment:
      LOGBROKER__Listen__Insecure: "true"
      LOGBROKER__Listen__Registry: 0.0.0.0:8081
      LOGBROKER__Node__Host: ${LOGBROKER_HOST:-logbroker}
      LOGBROKER__Listeners__Grpc: host://:17070
      LOGBROKER__Listeners__Kafka: host://:19092
      LOGBROKER__Listeners__AdvertisedGrpc: host://localhost:7070
      LOGBROKER__Listeners__AdvertisedKafka: host://localhost:9092
    ports:
      - 127.0.0.1:7070:17070
      - 127.0.0.1:7080:7080
      - 127.0.0.1:7081:8081
      - 127.0.0.1:9092:19092
    volumes:
      - data:/var/lib/logbroker
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 90s
    restart: on-failure:5

volumes:
  data:
