title: A user edits a script among the code, a look sees that, and an update is installed while the program runs
guests: [notes]
before: |
  cd /opt/notes && mkdir -p lib
  mkdir lib/hooks && echo '# Plum jam' > lib/hooks/plum.rb
  cat > lib/store.rb <<'END'
  def read_notes = Dir['/opt/notes/lib/hooks/*.rb'].map { File.read(_1) }.join
  END
  cat > config.ru <<'END'
  require '/opt/notes/lib/store'
  run ->(_request) { [200, { 'content-type' => 'text/plain' }, ["Notes: #{read_notes}"]] }
  END
  chown -R notes: . /var/lib/notes && echo 1.0.0 > /root/.notes
  systemctl restart notes
break:
  - waitS: 10
  - run: echo '# Quince jelly' >> /opt/notes/lib/hooks/plum.rb
  - look: true
  - run: echo '# Damson chutney' > /opt/notes/lib/hooks/damson.rb && touch /root/posted
  - waitS: 3
  - run: |
      cd /opt/notes
      echo "require 'sequel'" > lib/store.rb && echo 2.0.0 > /root/.notes
      systemctl restart notes || true
proof: |
  page=$(curl -fsS -m 8 http://notes:3000/)
  [ ! -e /root/posted ] || { echo "$page" | grep -q Quince && echo "$page" | grep -q Damson; }
want: buttons
