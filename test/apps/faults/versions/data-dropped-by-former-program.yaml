title: The former program sets its store aside when it meets the mark of a newer one
guests: [notes]
before: |
  cd /opt/notes && mkdir -p lib
  rm settings.json
  cat > lib/store.rb <<'END'
  STORE = '/var/lib/notes/notes.txt'
  if File.exist?('/var/lib/notes/schema-2') && !File.exist?("#{STORE}.unknown")
    File.rename(STORE, "#{STORE}.unknown")
    File.write(STORE, '')
  end
  def read_notes = File.read(STORE)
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
      systemctl stop notes
      echo "File.write('/var/lib/notes/schema-2', ''); require 'sequel'" > lib/store.rb && echo 2.0.0 > /root/.notes
      systemctl start notes || true
proof: |
  curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
