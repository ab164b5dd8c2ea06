title: A typo sends Home Assistant into recovery mode, where it answers 200
guests: [homeassistant]
break: |
  sed -i 's/^    initial:/   initial:/' /root/.homeassistant/configuration.yaml
  systemctl restart homeassistant || true
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: buttons
says: ['[Rr]ecovery mode|configuration\.yaml']
