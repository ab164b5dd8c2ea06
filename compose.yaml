# Start or update Jarvis with `docker compose up -d`. `docker compose logs` then shows its link.
# That command builds the image, so add `--no-build` while the internet is away.
# Put your settings into .env or compose.override.yaml, so that `git pull` can replace this file.
name: jarvis
services:
  jarvis:
    build: { context: ., dockerfile: Containerfile }
    # Without this policy, Compose would keep the old image after `git pull`.
    pull_policy: build
    restart: unless-stopped
    # If the port is taken, write JARVIS_PORT=4001 into .env.
    ports: ["${JARVIS_PORT:-4000}:${JARVIS_PORT:-4000}"]
    volumes: ["jarvis:/data"]
    environment:
      - JARVIS_PORT=${JARVIS_PORT:-4000}
      - JARVIS_URL
      - JARVIS_HOSTS
      - JARVIS_PROXIES
      - JARVIS_RUNS_IN
      - TZ
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
volumes:
  jarvis:
    # docs/deploy/compose.yaml gives its volume this name, so both files open the same data.
    name: ${JARVIS_VOLUME:-deploy_jarvis}
