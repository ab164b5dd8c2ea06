title: The folder of Syncthing is moved, and Syncthing makes all its files again
guests: [syncthing]
break: |
  mv -T /root/.local/state/syncthing /root/.local/state/syncthing.old
  systemctl restart syncthing@root
proof: |
  curl -fsS -m 5 -H 'X-API-Key: syncthing-test-key' 'http://syncthing:8384/rest/db/browse?folder=default' |
    grep -q pantry.txt
want: buttons
clicks: 1
neverSays: ['without its data']
