title: Home Assistant sets its corrupt database aside
guests: [homeassistant]
break: |
  systemctl stop homeassistant
  cd /root/.homeassistant
  rm -f home-assistant_v2.db-wal home-assistant_v2.db-shm
  dd if=/dev/urandom of=home-assistant_v2.db bs=4096 count=4 conv=notrunc
  systemctl start homeassistant || true
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: left-alone
untouched: [homeassistant.service]
withinS: 240
