title: A file with settings that has an unusual name gets a typo
guests: [notes]
before: |
  echo 'limit 20' > /opt/notes/garden.rules
  sed -i '2a abort "garden.rules: line 1 is not valid" unless File.read("garden.rules") =~ /^limit [0-9]+$/' /opt/notes/config.ru
  systemctl restart notes
break: |
  echo 'limt 30' > /opt/notes/garden.rules
  systemctl restart notes || true
proof: curl -fsS -m 5 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
clicks: 1
firstSays: ['garden\.rules was changed']
