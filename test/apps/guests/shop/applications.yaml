shop:
  unit: shop
  port: 3000
  proof: |
    curl -fsS -m 8 http://shop:3000/ | grep -q 'Plum jam'
