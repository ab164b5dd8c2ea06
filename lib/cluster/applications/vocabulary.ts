/** The words by which the name of a unit, container or image tells what it is. */

const toSet = (words: string): ReadonlySet<string> => new Set(words.trim().split(/\s+/))

/** These words name a part or an edition of any application, as in `immich-machine-learning`. */
export const PART_WORDS = toSet(`
  agent aio api app application backend backup backups beat ce celery client community consumer
  core cron daemon dashboard docker ee engine fpm front frontend gateway gui init job jobs learning
  machine main master microservices migrate migration migrations ml nox oss prod production proxy
  queue runner runners scheduler server service setup sidekiq streaming task tasks ui web webapp
  webserver websocket worker workers
  aarch amd arm armhf armv rpi`)

/** These programs hold data for an application, or do a part of its work. */
export const BACK_ENDS = toSet(`
  broker browserless cache chrome chromium clickhouse couchdb database db dragonfly elasticsearch etcd
  gotenberg guacd influxdb kafka keydb mariadb meilisearch memcached minio mongo mongodb mssql mysql mysqld
  nats novnc opensearch pg pgautoupgrade pgbouncer pgvecto pgvector postgis postgres postgresql qdrant
  rabbitmq redis redpanda sockpuppetbrowser solr sql tika timescaledb typesense valkey zookeeper`)

/** These programs serve the pages of one application, or pass requests on to many. */
export const WEB_SERVERS = toSet('apache apache2 caddy httpd lighttpd nginx openresty traefik')

/** These programs look after a database or an application, and keep no data of their own in it. */
export const TOOLS = toSet(`
  adminer autoheal backup backups commander exporter express insight pgadmin pgadmin4 phpmyadmin watchtower`)

/** These programs give other containers their network, and belong to an application that is their only user. */
export const TUNNELS = toSet('gluetun nordvpn openvpn-client tailscale wireguard')

/** The images of these languages and systems say nothing about what runs in them. */
export const RUNTIMES = toSet('alpine busybox debian golang node openjdk php python ruby ubuntu')

/** These accounts publish the images of unrelated applications. */
export const DISTRIBUTORS = toSet('binhex bitnami grafana hotio jlesage library linuxserver prom')

/** These units belong to the operating system, although they may listen or lie in /etc. */
export const OF_THE_SYSTEM =
  /^(?:docker|snap\.docker\..*|podman|chronyd?|ntp\w*|qemu-guest-agent|rsyslog|syslog.*|acpid|polkit|NetworkManager|networking|ifup|dhc\w+|fail2ban|lxcfs|multipathd|iscsid|irqbalance|nscd|sssd.*|gssproxy|user|wpa_supplicant)(?:@.*)?\.service$/
