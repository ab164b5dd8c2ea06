title: The Python of Home Assistant is gone, as after an upgrade of Debian
guests: [homeassistant]
break: |
  ln -sf /usr/bin/python3.11 /srv/homeassistant/.venv/bin/python3
  systemctl restart homeassistant || true
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: told
says: ['\.venv/bin/python3']
