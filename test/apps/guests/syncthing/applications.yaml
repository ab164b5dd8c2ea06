syncthing:
  unit: syncthing@root
  port: 8384
  data: [/root/Sync, /root/.local/state/syncthing]
  proof: |
    curl -fsS -m 5 -H 'X-API-Key: syncthing-test-key' 'http://syncthing:8384/rest/db/browse?folder=default' |
      grep -q pantry.txt
