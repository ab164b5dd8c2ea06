title: Home Assistant repeats an old error after an innocent edit of the same file
guests: [homeassistant]
before: |
  printf 'input_number:\n  jars:\n    mni: 1\n' >> /root/.homeassistant/configuration.yaml
  systemctl restart homeassistant
  timeout 120 sh -c 'until journalctl -u homeassistant | grep -q "Invalid config for"; do sleep 1; done'
break: |
  sed -i 's/^  name: Cottage/  name: Cabin\n  currency: EUR/' /root/.homeassistant/configuration.yaml
  systemctl restart homeassistant
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: silent
withinS: 420
