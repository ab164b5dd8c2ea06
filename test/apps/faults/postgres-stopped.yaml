title: The database of a Compose project is stopped
guests: [compose]
break: docker stop miniflux-db-1
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
says: ['miniflux-db-1']
untouched: [miniflux-miniflux-1]
clicks: 1
