title: The decisive line ends a log of eight gigabytes
guests: [mosquitto]
break: |
  systemctl stop mosquitto
  truncate -s 8G /var/log/mosquitto/mosquitto.log
  mv /etc/mosquitto/passwd /root/
  systemctl start mosquitto || true
proof: timeout -s KILL 5 mosquitto_sub -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: told
says: ['/etc/mosquitto/passwd']
neverSays: ['\x00']
