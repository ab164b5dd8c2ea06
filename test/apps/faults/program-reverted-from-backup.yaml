title: The kept copy is gone, so the program comes from a backup, and the newer data stays
guests: [notes]
before: |
  echo 'VERSION = 1' > /opt/notes/version.rb && echo 1.0.0 > /root/.notes
  sed -i "1i require '/opt/notes/version'" /opt/notes/config.ru && systemctl restart notes
break:
  - backup: true
  - run: |
      rm -r /var/backups/jarvis-kept/versions
      echo Quince | tee /var/tmp/written >> /var/lib/notes/notes.txt
      echo "require 'sinatra'" > /opt/notes/version.rb && echo 2.0.0 > /root/.notes
      systemctl restart notes
proof: |
  curl -fsS -m 8 http://notes:3000/ | grep -q "$(cat /var/tmp/written || echo Plum)"
want: buttons
clicks: 1
says: ['[Gg]o back to 1\.0\.0']
