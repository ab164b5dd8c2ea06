title: Samba is killed, and has no check
guests: [samba]
unchecked: [smbd, samba]
break: kill -KILL "$(systemctl show -P MainPID smbd)"
proof: timeout 10 smbclient -N //127.0.0.1/family -c 'get pantry.txt -' | grep -q 'Plum jam'
want: repaired
