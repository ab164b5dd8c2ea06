title: Another device takes the address of a guest
guests: [redis, visitor]
# The stranger keeps announcing itself, so that it wins the race for the ARP caches.
break:
  - in: visitor
    run: |
      address=$(getent hosts redis | cut -d ' ' -f 1)
      ip address add "$address/32" dev eth0
      systemd-run perl -MSocket -e '
        my ($index, $ip) = (shift, inet_aton shift);
        socket my $socket, 17, 2, 0;
        my $link = pack "S n i S C C a8", 17, 0x806, $index, 0, 0, 6, chr(255) x 6;
        bind $socket, $link;
        my $claim = pack "n n C C n a6 a4 a6 a4", 1, 0x800, 6, 4, 1, substr(getsockname($socket), 12, 6), $ip, "", $ip;
        send $socket, $claim, 0, $link and select undef, undef, undef, 0.2 while 1' "$(cat /sys/class/net/eth0/ifindex)" "$address"
proof:
  - { in: visitor, run: REDISCLI_AUTH=redis-test-password timeout 5 redis-cli -h redis get pantry | grep -q Plum }
want: told
firstSays: ['is also used by another device, with the MAC address bc:24:11']
watchS: 30
