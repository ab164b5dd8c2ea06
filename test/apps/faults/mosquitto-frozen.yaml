title: Mosquitto is frozen, and its port still accepts connections
guests: [mosquitto]
break: systemctl kill --signal=STOP mosquitto
proof: timeout -s KILL 5 mosquitto_sub -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: buttons
says: ['[Mm]osquitto']
