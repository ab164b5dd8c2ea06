cluster:
  ca: ca.pem
  nodes:
    - name: Home
      address: 192.168.1.50
      aliases: [master]
      mac: "bc:24:11:2e:5f:01"
    - name: pve
      address: 192.168.1.74
  tokens:
    - id: "jarvis@pve!audit"
      roles: [audit]
    - id: "jarvis@pve!operate"
      roles: [operate]
server:
  host: 0.0.0.0
  port: 4000
poll:
  seconds: 4.5
  fastSeconds: 2
  storageSeconds: 30
  backupMinutes: 10
  insideMinutes: 5
  imageHours: 24
sessions:
  idleHours: 12
  absoluteDays: 30
ssh:
  user: root
  port: 22
wake:
  port: 9
safety:
  roles:
    model: []
    dns: [guest/302]
    gateway: []
    vpn: [guest/300]
    proxy: []
    mail: []
    backup: [storage/cluster-backup]
    quorum: []
checks: []
backupServers: []
containers:
  hosts: []
voice:
  enabled: false
  language: en-GB
  timeoutSeconds: 15
wall:
  night: "off"
repairs:
  off: []
  crashEvidence: false
  logLinesInAlerts: 5
report:
  at: "14:00"
projects:
  everyHours: 6
  roots: [/root, /home, /opt, /srv, /var/www]
  hosts: {}
  exclude: []
  backedUp: []
  contextFiles: []
  placement: []
  depth: 5
  maxFiles: 500000
  maxMinutes: 15
  cpuPercent: 4
llm:
  budget:
    dayUsd: 1
    monthUsd: 20
  private: any
backups:
  count: 7
  withSecrets: false
keep:
  eventsDays: 90
  auditDays: 730
