title: A crash leaves PostgreSQL an empty postmaster.pid
guests: [compose]
break: |
  docker kill miniflux-db-1
  truncate -s 0 /var/lib/docker/volumes/miniflux_db/_data/postmaster.pid
  docker start miniflux-db-1
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
says: ['postmaster\.pid', 'miniflux-db-1']
untouched: [miniflux-miniflux-1]
