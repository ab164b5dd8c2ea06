node-samba:
  unit: smbd
  port: 445
  data: [/srv/family, /var/lib/samba]
  proof: timeout 10 smbclient -N //node/family -c 'get pantry.txt -' | grep -q 'Plum jam'
node-llama:
  unit: llama-server
  port: 8080
  data: [/opt/llama/small.gguf]
  before: systemctl enable --now llama-server
  proof: curl -fsS -m 8 http://node:8080/ | grep -q ready
node-wiki:
  container: wiki-wiki-1
  port: 8081
  before: &wiki |
    mkdir -p /opt/wiki && cd /opt/wiki
    printf '%s\n' 'services:' '  wiki:' '    image: wiki:1' '    init: true' '    ports: ["8081:80"]' '    restart: unless-stopped' > compose.yaml
    docker compose up -d
  proof: &proof curl -fsS -m 8 http://node:8081/ | grep -q 'Family wiki'
node-docker:
  unit: docker
  port: 8081
  data: [/var/lib/docker, /var/lib/containerd]
  before: *wiki
  proof: *proof
