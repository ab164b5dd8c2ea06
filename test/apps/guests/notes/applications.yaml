notes:
  unit: notes
  port: 3000
  data: [/var/lib/notes]
  proof: |
    curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
