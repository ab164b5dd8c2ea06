title: The application in a container dies, and its web server answers 502
guests: [compose]
before: docker run -d --name wiki --restart unless-stopped -p 8081:80 wiki:1 sh /start.sh
break: docker exec wiki sh -c 'kill -KILL "$(cat /run/wiki.pid)"'
proof: curl -fsS -m 5 http://compose:8081/ | grep -q 'Family wiki'
want: repaired
says: ['wiki']
untouched: [miniflux-miniflux-1, miniflux-db-1]
withinS: 900
