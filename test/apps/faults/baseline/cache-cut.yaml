title: A power cut has left half of a compiled module of Python
guests: [homeassistant]
break: |
  truncate -s 200 /srv/homeassistant/.venv/lib/python3*/site-packages/homeassistant/auth/permissions/__pycache__/types.*.pyc
  timeout 25 systemctl restart homeassistant || true
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: buttons
