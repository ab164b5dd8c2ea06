samba:
  unit: smbd
  port: 445
  data: [/srv/family, /var/lib/samba]
  proof: |
    timeout 10 smbclient -N //samba/family -c 'get pantry.txt -' | grep -q 'Plum jam'
