# SPDX-License-Identifier: Apache-2.0
# Two coordinators that share a database, and two nodes. `scripts/compose up` makes the packages that
# the images install, and starts all of it; see docs/operating/postgresql.md.
# A copy of this file needs .env beside it, or `-p ambient-vcp`, to use the same volumes.
# Only one service names each image, because concurrent builds of one tag fail.

x-vcpd: &vcpd
  build:
    context: ../../build/release
    dockerfile: ../../deploy/containers/vcpd.Dockerfile

x-coordinator: &coordinator
  <<: *vcpd
  restart: unless-stopped # it exits if the database is away when it starts
  stop_grace_period: 60s # a stop waits for drain_timeout_ms
  depends_on:
    database: {condition: service_healthy}
    log-key: {condition: service_completed_successfully}

x-database: &database
  VCP_STORE: postgresql://vcp@database/vcp
  PGPASSWORD: ${VCP_DATABASE_PASSWORD:-vcp}
  VCP_BEHIND_PROXY: "true" # connections are not encrypted, and stay on this machine

x-node: &node
  build:
    context: ../../build/release
    dockerfile: ../../deploy/containers/vcp-node.Dockerfile
  restart: unless-stopped
  stop_grace_period: 60s # a stop waits for grace_sec
  depends_on:
    join-token: {condition: service_completed_successfully}

x-mesh: &mesh
  VCP_COORDINATOR: http://vcpd-a:8080,http://vcpd-b:8080
  VCP_TOKEN_FILE: /token/join

services:
  database:
    image: docker.io/library/postgres:15
    restart: unless-stopped
    environment:
      POSTGRES_USER: vcp
      POSTGRES_PASSWORD: ${VCP_DATABASE_PASSWORD:-vcp}
    healthcheck:
      test: pg_isready --host 127.0.0.1 --username vcp
      interval: 2s
      retries: 60
    volumes: ["database:/var/lib/postgresql/data"]

  # The log of receipts is signed by one key, which both coordinators have.
  log-key:
    <<: *vcpd
    user: root
    entrypoint: [sh, -euc]
    command:
      - |
        install --directory --owner 10001 --mode 0700 /vcpd-a /vcpd-b
        test -e /vcpd-a/log.key || vcpd --data-dir /vcpd-a --new-log-key
        test -e /vcpd-b/log.key || cp --preserve=mode /vcpd-a/log.key /vcpd-b/log.key
        chown 10001 /vcpd-a/log.key /vcpd-b/log.key
    volumes: ["vcpd-a:/vcpd-a", "vcpd-b:/vcpd-b"]

  vcpd-a:
    <<: *coordinator
    image: vcpd
    environment: {<<: *database, VCP_URL: "http://vcpd-a:8080"}
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["vcpd-a:/var/lib/vcpd"]

  vcpd-b:
    <<: *coordinator
    environment: {<<: *database, VCP_URL: "http://vcpd-b:8080"}
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["vcpd-b:/var/lib/vcpd"]

  # Whoever leads first has an administrator's token; nodes need one of their own to join.
  join-token:
    <<: *vcpd
    user: root
    entrypoint: [sh, -uc]
    command:
      - |
        umask 077
        until test -s /token/join; do
          sleep 1
          for leader in vcpd-a vcpd-b; do
            test -s /$$leader/admin.token && vcp --server http://$$leader:8080 \
              --token-file /$$leader/admin.token tokens create --role join >/token/new &&
              chown 10001 /token/new && mv /token/new /token/join && break
          done
        done
    depends_on: [vcpd-a, vcpd-b]
    volumes: ["vcpd-a:/vcpd-a:ro", "vcpd-b:/vcpd-b:ro", "token:/token"]

  node-1:
    <<: *node
    image: vcp-node
    environment: {<<: *mesh, VCP_NODE_ID: node-1}
    volumes: ["node-1:/var/lib/vcp-node", "token:/token:ro"]

  node-2:
    <<: *node
    environment: {<<: *mesh, VCP_NODE_ID: node-2}
    volumes: ["node-2:/var/lib/vcp-node", "token:/token:ro"]

volumes:
  database:
  node-1:
  node-2:
  token:
  vcpd-a:
  vcpd-b:
