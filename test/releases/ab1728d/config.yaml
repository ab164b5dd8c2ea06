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
  seconds: 5
  fastSeconds: 2
  storageSeconds: 30
  backupMinutes: 10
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
containers:
  hosts: []
wall:
  night: "off"
llm:
  budget:
    dayUsd: 1
    monthUsd: 20
  private: any
keep:
  eventsDays: 90
  auditDays: 730
