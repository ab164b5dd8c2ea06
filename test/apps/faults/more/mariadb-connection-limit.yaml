title: MariaDB is up, but has reached its limit of connections
guests: [web, db]
break:
  - in: db
    run: |
      # A forgotten job holds idle connections. It does not connect again after a restart.
      systemd-run --unit=report --expand-environment=no sh -c '
        for client in $(seq 35); do sleep 3600 | mariadb -h db -u shop -pshop-test-password & sleep 0.1; done
        wait'
  - waitS: 5
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
says: ['MariaDB|mariadb']
clicks: 2
withinS: 900
