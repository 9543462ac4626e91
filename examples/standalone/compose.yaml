# Three routers on one machine. In this folder:
#
#   cp ../wamp.yaml .
#   mkdir secrets
#   openssl rand -hex 32 > secrets/admin-token
#   openssl rand -base64 32 > secrets/cluster-key
#   docker compose up --build
#   wamp status --admin localhost:8081,localhost:8091,localhost:8101 --admin-token-file secrets/admin-token
#
# The routers run as user 65532, which must be able to read these files. They serve a saved wamp.yaml without a restart.
name: wamp

x-router: &router
  build:
    context: ../..
    args: {PROGRAM: wamp-router}
  command: [serve, --config, /etc/wamp/router.yaml]
  volumes:
  - .:/etc/wamp:ro # a mount of a single file would keep its old content when an editor or git replaces it
  read_only: true
  restart: unless-stopped
  stop_grace_period: 30s # longer than drainTimeout

services:
  router-0:
    <<: *router
    hostname: router-0
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:8081:9090"]
  router-1:
    <<: *router
    hostname: router-1
    ports: ["127.0.0.1:8090:8080", "127.0.0.1:8091:9090"]
  router-2:
    <<: *router
    hostname: router-2
    ports: ["127.0.0.1:8100:8080", "127.0.0.1:8101:9090"]
