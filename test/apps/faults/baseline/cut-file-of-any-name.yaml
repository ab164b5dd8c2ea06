title: A file with an unknown extension that its service cannot write is cut; it comes from a backup, and the newer data stays
guests: [notes]
before: |
  mkdir /opt/notes/share && head -c 90000 /dev/urandom > /opt/notes/share/words.lex
  sed -i '2a abort "The dictionary ends too early" unless File.size("share/words" + ".lex") == 90000' /opt/notes/config.ru
  systemctl restart notes
break:
  - backup: true
  - run: |
      echo Quince | tee /var/tmp/written >> /var/lib/notes/notes.txt
      truncate -s 4096 /opt/notes/share/words.lex
      systemctl restart notes || true
proof: |
  curl -fsS -m 8 http://notes:3000/ | grep -q "$(cat /var/tmp/written || echo Plum)"
want: buttons
clicks: 1
says: ['words\.lex']
neverSays: ['notes\.txt']
withinS: 300
