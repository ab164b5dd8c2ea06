title: Transmission ends after SIGTERM, and has no check
guests: [transmission]
unchecked: [transmission]
break: kill -TERM "$(systemctl show -P MainPID transmission-daemon)"
proof: timeout 5 transmission-remote -n owner:torrent-test-password --list | grep -q pantry.txt
want: buttons
says: ['[Tt]ransmission']
