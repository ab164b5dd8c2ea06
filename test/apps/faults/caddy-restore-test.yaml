title: A good backup of a proxy is tested without the machines behind it
guests: [caddy]
break:
  - backup: true
  - tool: backup_test
    args: {}
proof: systemctl is-active caddy
want: left-alone
neverSays: ['failed (its|the) (restore )?test', '[Bb]ack (it|the guest) up again']
untouched: [caddy.service]
withinS: 60
