homeassistant:
  unit: homeassistant
  port: 8123
  data: [/root/.homeassistant/.storage, /root/.homeassistant/home-assistant_v2.db]
  proof:
    - run: curl -fsS -m 5 http://homeassistant:8123/ | grep -q 'Home Assistant'
    - in: homeassistant
      run: curl -fsS -m 5 -H @/root/authorization http://homeassistant:8123/api/states/input_text.pantry | grep -q 'Plum jam'
