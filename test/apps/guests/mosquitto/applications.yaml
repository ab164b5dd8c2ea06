mosquitto:
  unit: mosquitto
  port: 1883
  data: [/var/lib/mosquitto]
  proof: |
    timeout -s KILL 5 mosquitto_sub -h mosquitto -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
