#!/bin/sh
# Mosquitto asks for a password, and keeps one retained message.
set -eu
mosquitto_passwd -b -c /etc/mosquitto/passwd owner mqtt-test-password
chown mosquitto: /etc/mosquitto/passwd
cat > /etc/mosquitto/conf.d/default.conf <<'END'
listener 1883
allow_anonymous false
password_file /etc/mosquitto/passwd
END
systemctl restart mosquitto
mosquitto_pub -u owner -P mqtt-test-password -q 1 -r -t pantry -m 'Plum jam'
# Mosquitto writes its messages to disk when it stops.
systemctl restart mosquitto
