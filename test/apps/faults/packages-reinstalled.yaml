title: The owner reinstalls Mosquitto, which restarts it
guests: [mosquitto]
break: DEBIAN_FRONTEND=noninteractive dpkg -i /root/mosquitto_*.deb
proof: timeout -s KILL 5 mosquitto_sub -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: silent
untouched: [mosquitto.service]
withinS: 240
