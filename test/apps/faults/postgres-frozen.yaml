title: The database of a Compose project is frozen
guests: [compose]
break: kill -STOP $(docker top miniflux-db-1 -o pid | tail -n +2)
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: repaired
says: ['miniflux-db-1']
untouched: [miniflux-miniflux-1]
