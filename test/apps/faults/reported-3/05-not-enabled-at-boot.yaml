# https://github.com/redis/docs/issues/739
# Redis was started by hand and never enabled. The guest reboots.
title: "Redis does not come back after a reboot"
guests: [redis]
before: |
  systemctl disable redis-server
break:
  - reboot: true
proof: |
  REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -h redis get pantry | grep -q 'Plum jam'
want: buttons
mayReboot: true
