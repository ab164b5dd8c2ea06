title: The program is one file, whose new version moves the data and then crashes
guests: [notes]
before: |
  cat > /opt/notes/config.ru <<'END'
  STORE = '/var/lib/notes/notes.txt'
  File.write(STORE, '') unless File.exist?(STORE)
  run ->(_request) { [200, { 'content-type' => 'text/plain' }, ["Notes: #{File.read(STORE)}"]] }
  END
  systemctl restart notes
break:
  - snapshot: good
  - waitS: 20
  - run: |
      systemctl stop notes
      sed -i -e 's/notes.txt/notes-v2.txt/' \
        -e "2c File.rename('/var/lib/notes/notes.txt', STORE) unless File.exist?(STORE)\nrequire 'sequel'" /opt/notes/config.ru
      systemctl start notes || true
proof: curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
