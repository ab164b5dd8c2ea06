title: The owner restarts Node-RED four times
guests: [nodered]
break:
  - run: systemctl restart nodered
  - waitS: 20
  - run: systemctl restart nodered
  - waitS: 20
  - run: systemctl restart nodered
  - waitS: 20
  - run: systemctl restart nodered
proof: curl -fsS -m 5 http://nodered:1880/pantry | grep -q 'Plum jam'
want: silent
untouched: [nodered.service]
withinS: 240
