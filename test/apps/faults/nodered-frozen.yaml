title: Node-RED is frozen
guests: [nodered]
break: systemctl kill --signal=STOP nodered
proof: curl -fsS -m 5 http://nodered:1880/pantry | grep -q 'Plum jam'
want: repaired
