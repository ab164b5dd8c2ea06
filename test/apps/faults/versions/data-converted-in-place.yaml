title: The new program converts its store in place and then crashes
guests: [notes]
before: |
  cd /opt/notes && mkdir -p lib
  echo '{"notes":["Plum jam"]}' > /var/lib/notes/notes.json
  cat > lib/store.rb <<'END'
  require 'json'
  def read_notes = JSON.load_file('/var/lib/notes/notes.json').fetch('notes', []).join(', ')
  END
  cat > config.ru <<'END'
  require '/opt/notes/lib/store'
  run ->(_request) { [200, { 'content-type' => 'text/plain' }, ["Notes: #{read_notes}"]] }
  END
  chown -R notes: . /var/lib/notes && echo 1.0.0 > /root/.notes
  systemctl restart notes
break:
  - snapshot: good
  - waitS: 60
  - run: |
      cd /opt/notes
      cat > lib/store.rb <<'END'
      path = '/var/lib/notes/notes.json'
      File.write(path, File.read(path).sub('notes', 'entries'))
      require 'sequel'
      END
      echo 2.0.0 > /root/.notes
      systemctl restart notes || true
proof: |
  curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
