# Three servers of a replicated key-value store on one machine. In a folder with this file:
#
#   npx ironfleet create-certs outputdir=certs name=MyKV type=IronRSLStore \
#     addr1=kv1 port1=4011 addr2=kv2 port2=4011 addr3=kv3 port3=4011
#   chmod 700 certs && chmod a+r certs/*.server?.private.txt    # The servers run as another user.
#   chcon -t container_file_t certs/*.txt    # Only where SELinux is enforced: Compose does not label secrets.
#   docker compose up
#
# Other containers of this network are clients: they need the service file and MyKV.IronRSLStore.client.private.txt, and
# find the servers by their names.
#
# Restart one server at a time, and wait until its /readyz succeeds. A server that loses its volume cannot start again:
# replace it with `ironfleet rsl-admin replace` and the administrator's key. harness/docs/operate/replace.md has the steps.

x-server: &server
  image: ironfleet
  command: rsl-kv-server
  environment:
    IRONFLEET_SERVICE: /run/secrets/service
    IRONFLEET_PRIVATE: /run/secrets/private
    IRONFLEET_HTTP: "[::]:4211" # IPv4 and IPv6
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Restart after a reboot too, although the servers exited cleanly before it.
  restart: unless-stopped
  healthcheck:
    test: [CMD, node, -e, "fetch('http://localhost:4211/livez').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"]
    start_period: 15m # A large store takes a while to read.

services:
  kv1:
    <<: *server
    volumes: ["kv1:/data"]
    secrets: [service, { source: server1, target: private }]
  kv2:
    <<: *server
    volumes: ["kv2:/data"]
    secrets: [service, { source: server2, target: private }]
  kv3:
    <<: *server
    volumes: ["kv3:/data"]
    secrets: [service, { source: server3, target: private }]
  # Runs only on request: docker compose run --rm --user "$(id -u)" admin status MyKV.IronRSLStore.service.txt
  admin:
    image: ironfleet
    profiles: [admin]
    working_dir: /certs
    volumes: ["./certs:/certs:z"]
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes: { kv1: {}, kv2: {}, kv3: {} }

secrets:
  service: { file: certs/MyKV.IronRSLStore.service.txt }
  server1: { file: certs/MyKV.IronRSLStore.server1.private.txt }
  server2: { file: certs/MyKV.IronRSLStore.server2.private.txt }
  server3: { file: certs/MyKV.IronRSLStore.server3.private.txt }
