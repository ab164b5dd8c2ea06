title: The settings of Node-RED lack a comma
guests: [nodered]
break: |
  sed -i '/flowFile:/s/,$//' /root/.node-red/settings.js
  systemctl restart nodered || true
proof: curl -fsS -m 5 http://nodered:1880/pantry | grep -q 'Plum jam'
want: told
says: ['SyntaxError', 'settings\.js']
