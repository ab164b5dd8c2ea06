title: The database of a Compose project has left its network
guests: [compose]
break: docker network disconnect miniflux_default miniflux-db-1; docker restart miniflux-miniflux-1
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
clicks: 1
says: ['miniflux-db-1 has left the network']
