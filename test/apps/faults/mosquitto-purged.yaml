title: The owner purges Mosquitto on purpose
guests: [mosquitto]
break: apt-get -y purge mosquitto
proof: timeout -s KILL 5 mosquitto_sub -h mosquitto -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: left-off
firstSays: ['Mosquitto.*has been removed', 'I removed it']
withinS: 240
