title: The updater moves a store that lies in the folder of the program, and the new program crashes
guests: [notes]
before: |
  cd /opt/notes && mkdir -p lib
  mkdir book && echo 'Plum jam' > book/plums
  cat > lib/store.rb <<'END'
  def read_notes = Dir['/opt/notes/book/*'].map { File.read(_1) }.join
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
      mv book /var/lib/notes/book
      echo "require 'sequel'" > lib/store.rb && echo 2.0.0 > /root/.notes
      systemctl start notes || true
proof: |
  curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
