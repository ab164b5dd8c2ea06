title: Home Assistant is killed, and systemd starts it again
guests: [homeassistant]
break: kill -KILL "$(systemctl show -P MainPID homeassistant)"
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: left-alone
untouched: [homeassistant.service]
withinS: 240
