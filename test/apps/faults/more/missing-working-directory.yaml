title: The working directory of a service is gone
guests: [notes]
break: |
  systemctl stop notes
  mv /opt/notes /opt/notes.old
  systemctl start notes || true
proof: curl -fsS -m 5 http://notes:3000/ | grep -q 'Plum jam'
want: told
says: ['working directory|/opt/notes']
