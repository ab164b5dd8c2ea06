title: One of two services that need each other is frozen
guests: [warehouse]
break: systemctl kill --signal=STOP stock
proof: |
  curl -fsS -m 5 http://warehouse:8001/ | grep -q 'Plum jam' &&
    curl -fsS -m 5 http://warehouse:8002/ | grep -q 'Three jars'
want: repaired
says: ['stock']
untouched: [orders.service]
