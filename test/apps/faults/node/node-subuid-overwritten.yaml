title: /etc/subuid of the node is overwritten among other edits, and a container is rebooted
guests: [node, redis]
# The real newuidmap decides whether the container starts. The other lines are those of LXC 5.0.2.
before: |
  apt-get install -y uidmap
  echo root:1000:1000 > /etc/subuid
  cat > /usr/local/sbin/bed-start <<'END'
  #!/bin/sh
  unshare -U sleep 5 >/dev/null 2>&1 &
  sleep 0.5
  said=$(newuidmap $! 0 1000 1000 2>&1) && exit
  echo 'cgroup_tree_create: 771 No such file or directory - Failed to create "lxc.pivot"'
  echo "lxc_map_ids: 3708 newuidmap failed to write mapping \"$said\": newuidmap $! 0 1000 1000"
  echo 'lxc_spawn: 1788 Failed to set up id mapping.'
  echo "__lxc_start: 2107 Failed to spawn container \"$1\""
  exit 1
  END
  chmod 755 /usr/local/sbin/bed-start
  bed-start 501
break:
  - run: |
      echo root:3000:1 > /etc/subuid
      sleep 5
      echo Welcome > /etc/motd
      echo 'alias l=ls' >> /etc/bash.bashrc
  - { in: redis, reboot: true }
proof:
  - { in: redis, run: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli get pantry | grep -q Plum }
want: buttons
clicks: 1
firstSays: [/etc/subuid, 'uid range .* not allowed']
neverSays: [motd, bashrc, lxc.pivot]
watchS: 30
