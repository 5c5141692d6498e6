# One node for development, without TLS or users. Its ports are published on this machine's loopback only.
#
#   packaging/build.sh linux-x64
#   docker compose -f deploy/compose.yaml up --wait
#
# Clients are told to connect to localhost. For clients in other containers of this network, set LOGBROKER_HOST=logbroker.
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
      LOGBROKER__Node__Host: ${LOGBROKER_HOST:-localhost}
    ports:
      - 127.0.0.1:7070:7070
      - 127.0.0.1:7080:7080
      - 127.0.0.1:9092:9092
    volumes:
      - data:/var/lib/logbroker
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 90s
    restart: on-failure:5

volumes:
  data:
