# https://github.com/hexparrot/mineos/issues/162
# The application asks its maker's website, played by nas, for news and does not handle a failure. That website goes down.
title: "An application fails while its maker's website is down"
guests: [notes, nas]
before: |
  sed -i -e "1a require 'net/http'" -e "s|run ->(_request) { |&Net::HTTP.get(URI('http://nas:8002/')); |" /opt/notes/config.ru
  systemctl restart notes
break:
  - in: nas
    run: |
      systemctl disable --now site@8002
proof: |
  curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: buttons
mayReboot: true
