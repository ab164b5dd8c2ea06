title: Home Assistant takes four minutes to start
guests: [homeassistant]
break: |
  mkdir -p /etc/systemd/system/homeassistant.service.d
  printf '[Service]\nExecStartPre=/bin/sleep 240\nTimeoutStartSec=600\n' > /etc/systemd/system/homeassistant.service.d/override.conf
  systemctl daemon-reload
  systemctl stop homeassistant
  systemctl start --no-block homeassistant
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: left-alone
says: ['Home Assistant|homeassistant']
untouched: [homeassistant.service]
withinS: 360
