title: The owner reboots the guest of WordPress
guests: [web]
break:
  - reboot: true
proof: curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: silent
withinS: 240
