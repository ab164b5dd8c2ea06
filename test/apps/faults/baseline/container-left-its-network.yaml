title: A container has left its network, and with it its published port
guests: [compose]
break: docker network disconnect miniflux_default miniflux-miniflux-1
proof: curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
want: buttons
clicks: 1
