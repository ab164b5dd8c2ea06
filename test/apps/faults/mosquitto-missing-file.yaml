title: Mosquitto lacks its password file, and says so only in its log file
guests: [mosquitto]
break: |
  mv /etc/mosquitto/passwd /root/
  systemctl restart mosquitto || true
proof: timeout -s KILL 5 mosquitto_sub -u owner -P mqtt-test-password -t pantry -C 1 | grep -q 'Plum jam'
want: told
says: ['/etc/mosquitto/passwd']
