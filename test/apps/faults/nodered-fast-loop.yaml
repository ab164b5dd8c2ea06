title: Node-RED crashes in a fast loop, and has no check
guests: [nodered]
unchecked: [nodered, node-red]
before: |
  # A slow machine never reaches the start limit. The quota bounds what the loop costs.
  mkdir -p /etc/systemd/system/nodered.service.d
  printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nCPUQuota=20%%\n' > /etc/systemd/system/nodered.service.d/override.conf
  systemctl daemon-reload
break: |
  sed -i '/flowFile:/s/,$//' /root/.node-red/settings.js
  systemctl restart nodered || true
proof: curl -fsS -m 5 http://nodered:1880/pantry | grep -q 'Plum jam'
want: told
says: ['Node-RED|nodered']
