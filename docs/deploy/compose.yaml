# Run from the folder of the checkout:
#   docker compose -f docs/deploy/compose.yaml up -d      (or podman compose)
# First start without a configuration: set JARVIS_SETUP=1 below to set up in the browser, or run
#   docker compose -f docs/deploy/compose.yaml run --rm jarvis node jarvis setup
# Paths are relative to the folder of this file. If you copy it elsewhere, change `context`.
services:
  jarvis:
    build: { context: ../.., dockerfile: Containerfile }
    restart: unless-stopped
    # To wake nodes, replace ports with `network_mode: host` (docs/reference/deployment.md).
    ports: ["4000:4000"]
    volumes: ["jarvis:/data"]
    environment:
      TZ: Europe/Berlin
      # JARVIS_LAB: "1"     # demo mode with a simulated cluster
      # JARVIS_SETUP: "1"   # set up in the browser at the first start
      # JARVIS_TOKEN_AUDIT_FILE: /run/secrets/audit
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 10s
volumes:
  jarvis:
