title: Home Assistant leaves out an integration with a misspelt option
guests: [homeassistant]
break: |
  sed -i 's/initial:/inital:/' /root/.homeassistant/configuration.yaml
  systemctl restart homeassistant || true
proof: |
  curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry |
    grep -q 'Plum jam'
want: buttons
says: ['configuration\.yaml']
