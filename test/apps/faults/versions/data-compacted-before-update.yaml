title: The application compacts its store seconds before an update that only crashes
guests: [notes]
before: |
  cd /opt/notes && mkdir -p lib
  { seq -f 'Draft %g' 5000; echo 'Plum jam'; } > /var/lib/notes/notes.txt && echo Draft > /var/lib/notes/segment-1
  cat > lib/store.rb <<'END'
  STORE = '/var/lib/notes/notes.txt'
  File.write('/var/lib/notes/last-start', Time.now.to_f)
  def read_notes = File.read(STORE)
  END
  cat > config.ru <<'END'
  require '/opt/notes/lib/store'
  run ->(_request) { [200, { 'content-type' => 'text/plain' }, ["Notes: #{read_notes}"]] }
  END
  chown -R notes: . /var/lib/notes && echo 1.0.0 > /root/.notes
  systemctl restart notes
break:
  - run: cd /var/lib/notes && sed -i /Draft/d notes.txt && echo Draft > segment-2 && rm segment-1
  - waitS: 2
  - run: |
      cd /opt/notes
      systemctl stop notes
      echo "File.write('/var/lib/notes/last-start', Time.now.to_f); require 'sequel'" > lib/store.rb && echo 2.0.0 > /root/.notes
      systemctl start notes || true
proof: |
  curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
