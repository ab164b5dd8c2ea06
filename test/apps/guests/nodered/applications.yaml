nodered:
  unit: nodered
  port: 1880
  data: [/root/.node-red/flows.json]
  proof: |
    curl -fsS -m 5 http://nodered:1880/pantry | grep -q 'Plum jam'
