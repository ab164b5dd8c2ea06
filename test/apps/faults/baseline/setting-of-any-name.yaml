title: A file with settings that has an unusual name gets a typo
guests: [notes]
before: |
  echo 'limit 20' > /opt/notes/house.rules
  sed -i '2a abort "house.rules: line 1 is not valid" unless File.read("house.rules") =~ /^limit [0-9]+$/' /opt/notes/config.ru
  systemctl restart notes
break: |
  echo 'limt 30' > /opt/notes/house.rules
  systemctl restart notes || true
proof: curl -fsS -m 5 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
clicks: 1
firstSays: ['house\.rules was changed']
