#!/bin/sh
# Redis serves the network, and asks for a password.
set -eu
sed -i 's/^bind .*/bind 0.0.0.0/' /etc/redis/redis.conf
echo 'requirepass redis-test-password' >> /etc/redis/redis.conf
systemctl restart redis-server
export REDISCLI_AUTH=redis-test-password
redis-cli set pantry 'Plum jam'
redis-cli save
