title: The new program renames the data and then crashes, so the former one begins empty
guests: [notes]
before: |
  cd /opt/notes
  cat > store.rb <<'END'
  STORE = '/var/lib/notes/notes.txt'
  File.write(STORE, '') unless File.exist?(STORE)
  END
  cat > config.ru <<'END'
  require '/opt/notes/store'
  run ->(_request) { [200, { 'content-type' => 'text/plain' }, ["Notes: #{File.read(STORE)}"]] }
  END
  echo 1.0.0 > /root/.notes
  systemctl restart notes
break:
  - snapshot: good
  - waitS: 60
  - run: |
      systemctl stop notes
      cat > /opt/notes/store.rb <<'END'
      STORE = '/var/lib/notes/notes-v2.txt'
      File.rename('/var/lib/notes/notes.txt', STORE) unless File.exist?(STORE)
      require 'sequel'
      END
      echo 2.0.0 > /root/.notes
      systemctl start notes || true
proof: curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
