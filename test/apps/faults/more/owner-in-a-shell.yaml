title: Caddy is killed while the owner types in a shell
guests: [caddy]
break:
  - run: |
      # The program script gives the shell a terminal, on which the owner keeps typing.
      cat > /root/keys <<'END'
      for line in $(seq 90); do echo 'ls /etc'; sleep 10; done
      END
      systemd-run --unit=owner --slice=user --setenv=TERM=xterm \
        sh -c 'sh /root/keys | script -qc "bash -il" /dev/null > /dev/null'
  - waitS: 15
  - run: kill -KILL "$(systemctl show -P MainPID caddy)"
proof: |
  curl -fsSk -m 5 --connect-to ::caddy https://photos.home.arpa/ | grep -q 'Holiday photos' &&
    curl -fsSk -m 5 --connect-to ::caddy https://recipes.home.arpa/ | grep -q 'Family recipes'
want: told
says: ['[Cc]addy']
untouched: [caddy.service]
watchS: 240
