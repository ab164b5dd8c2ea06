miniflux:
  container: miniflux-miniflux-1
  port: 8080
  proof: &proof curl -fsS -m 5 -u owner:owner-test-password http://compose:8080/v1/categories | grep -q Gardening
postgres-in-docker:
  container: miniflux-db-1
  port: 8080
  data: [/var/lib/postgresql/data]
  proof: *proof
docker:
  unit: docker
  port: 8080
  data: [/var/lib/docker, /var/lib/containerd]
  proof: *proof
