#!/bin/sh
# Node-RED runs one flow, under a unit like that of the community scripts.
set -eu
mkdir -p /root/.node-red
cat > /root/.node-red/settings.js <<'END'
module.exports = {
    uiPort: 1880,
    flowFile: 'flows.json',
    flowFilePretty: true,
    telemetry: { enabled: false },
    externalModules: { palette: { allowInstall: false } },
}
END
cat > /root/.node-red/flows.json <<'END'
[
  {"id": "home", "type": "tab", "label": "Home"},
  {"id": "in", "z": "home", "type": "http in", "url": "/pantry", "method": "get", "x": 100, "y": 50, "wires": [["text"]]},
  {"id": "text", "z": "home", "type": "template", "template": "Plum jam", "x": 300, "y": 50, "wires": [["out"]]},
  {"id": "out", "z": "home", "type": "http response", "x": 500, "y": 50, "wires": []}
]
END
cat > /etc/systemd/system/nodered.service <<'END'
[Unit]
Description=Node-RED
After=network.target
[Service]
User=root
WorkingDirectory=/root
ExecStart=/usr/local/bin/node-red
Restart=on-failure
KillSignal=SIGINT
SyslogIdentifier=node-red
[Install]
WantedBy=multi-user.target
END
systemctl enable --now nodered
curl -fsS -o /dev/null --retry 90 --retry-delay 1 --retry-all-errors http://localhost:1880/pantry
