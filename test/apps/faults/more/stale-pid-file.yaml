title: A PID file names another process, as after a power cut
guests: [notes]
break: |
  systemctl stop notes
  systemctl show -P MainPID systemd-journald > /opt/notes/tmp/pids/server.pid
  systemctl start notes || true
proof: curl -fsS -m 5 http://notes:3000/ | grep -q 'Plum jam'
want: told
says: ['/opt/notes/tmp/pids/server\.pid']
