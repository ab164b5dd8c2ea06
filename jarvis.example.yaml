# Every setting of Jarvis, with its default or an example. Copy this file to jarvis.yaml, or let `./jarvis setup` write one.
# docs/reference/input.md lists the spellings that it takes, such as 30min, 7:00 and yes.
# Keep secrets in files. For the secret of a Proxmox token, Jarvis reads `secretFile`, the file named in
# JARVIS_TOKEN_<ROLE>_FILE, or JARVIS_TOKEN_<ROLE>.

cluster:
  # CA certificate of the cluster: /etc/pve/pve-root-ca.pem of any node. Proxmox renews node certificates
  # at least every two years, but keeps the CA.
  ca: ca.pem
  nodes:
    # address is a name or address, with :port if it is not 8006, or the https address of the node's web page. Names and aliases ignore upper and lower case.
    - name: Home
      address: 192.168.1.50
      aliases: [master]
      mac: "bc:24:11:2e:5f:01" # to wake the node
      # ssh: { address: 192.168.1.50, port: 22, user: root } # only what differs from ssh: below
    - name: pve
      address: 192.168.1.74
      # Without a CA, the fingerprint of each node (shown by pvenode cert info and ./jarvis setup)
      # fingerprint: "AB:CD:EF:00:AB:CD:EF:00:AB:CD:EF:00:AB:CD:EF:00:AB:CD:EF:00:AB:CD:EF:00:AB:CD:EF:00:AB:CD:EF:00"
  tokens:
    # Roles of tokens; one token can have several.
    # audit reads. operate starts, stops, backs up and migrates guests. environments creates containers in one
    # resource pool. manage opens consoles and edits guests. destroy deletes guests; without it, Jarvis cannot delete any.
    # restore and backups let it restore guests and change backup jobs without SSH.
    - id: "jarvis@pve!audit"
      # secret: 00000000-0000-0000-0000-000000000000
      # secretFile: secrets/audit
      roles: [audit]
    - id: "jarvis@pve!operate"
      roles: [operate]

# Further clusters and standalone hosts (docs/reference/sites.md). An entry is like `cluster:` above, with an id: guest 303 of
# the site berlin is berlin:303. At most one site has no id. Variables for its secrets: JARVIS_TOKEN_BERLIN_AUDIT[_FILE]
# clusters:
#   - id: berlin # small letters, digits and hyphens
#     name: Berlin # for display
#     ca: berlin-ca.pem
#     nodes: [{ name: pve, address: 10.8.0.5 }]
#     tokens: [{ id: "jarvis@pve!audit", secretFile: secrets/berlin-audit, roles: [audit] }]
#     poll: { seconds: 15 } # only what differs from poll: below

server:
  host: 0.0.0.0
  port: 4000
  # How many pages, wall screens and scripts may follow live updates at once
  # viewers: 3000
  # The address that people use, if it differs from host and port
  # url: https://jarvis.home
  # Further host names of Jarvis. It refuses requests for unknown names (protection against DNS rebinding).
  # hosts: [jarvis.home]
  # Reverse proxies whose X-Forwarded-For and X-Forwarded-Proto headers Jarvis trusts. For a proxy in a container, whose
  # address changes, its network
  # proxies: [127.0.0.1, 172.18.0.0/16]
  # Services of environments answer at SERVICE-ENVIRONMENT.env.home; point *.env.home at Jarvis in your DNS.
  # Default: env. before the host name of url. A domain of their own is safer (docs/environments.md)
  # serviceDomain: env.home
  # Jarvis answers HTTPS on the same port, with a certificate that it signs itself. Without HTTPS, people can log in
  # only on this machine or through a proxy in the list above
  # https: false
  # Or your own certificate; Jarvis reads changed files again
  # tls: { cert: fullchain.pem, key: privkey.pem }
  # Or one from Let's Encrypt, which needs a public domain but no open port
  # acme:
  #   dns: cloudflare # or duckdns, or the path of a program; store the token with ./jarvis secret set cloudflare-token
  #   names: [jarvis.example.com] # default: the host names of url and hosts
  #   email: me@example.com
  #   directory: https://acme-v02.api.letsencrypt.org/directory # or another ACME server
  #   ca: step-ca.pem # authority of that server, if it is a private one

# How often Jarvis reads the cluster, once for all viewers
poll:
  seconds: 4.5 # from 5 on, each poll needs new TLS connections
  fastSeconds: 2 # while an action runs
  storageSeconds: 30
  backupMinutes: 10 # backups are listed only if their storage may have changed
  insideMinutes: 5 # look inside guests over SSH; 0 = never
  imageHours: 24 # let guests ask for newer Docker images and applications; 0 = only for an update

# timeZone: Europe/Berlin   (default: the time zone of the server)

# When a login expires
sessions:
  idleHours: 12
  absoluteDays: 30

# Logins besides the password: docs/reference/login.md
# login:
#   # An OpenID Connect provider, such as Authelia, Authentik, Keycloak or Pocket ID. Its redirect URI is
#   # https://ADDRESS OF JARVIS/login/provider/answer
#   oidc:
#     name: Authelia # for the button
#     issuer: https://auth.home
#     clientId: jarvis
#     clientSecretFile: secrets/oidc # or JARVIS_OIDC_SECRET_FILE, or ./jarvis secret set oidc-secret
#     claim: groups # where the provider lists the groups of a person
#     # Members of these groups get an account with this role. Everybody else stays out, except people who have
#     # connected their own account under Settings, Account, Login.
#     roles: { admin: [admins], operate: [family], view: [] }

# SSH access to the nodes, for terminals, commands, environments, temperatures and most repairs of nodes.
ssh:
  user: root
  port: 22
  # keyFile: secrets/ssh_key
  # passphraseFile: secrets/ssh_passphrase
  # agent: SSH_AUTH_SOCK # instead of a key file: this word, or the path of the agent's socket
  # Hosts besides the nodes, such as virtual machines with containers
  # hosts:
  #   - { name: docker, address: 192.168.1.60, aliases: [containers], user: jarvis, port: 22 }

# Wake-on-LAN. Default: the broadcast address of the node's own network
wake:
  # broadcast: 192.168.1.255
  port: 9

# Objects to protect. Jarvis recognises many by name, tag, high availability and quorum votes; add the others here.
# /settings/protection shows the result.
safety:
  # runsIn: guest/103 # the machine that Jarvis runs in, if it does not find it by itself
  # runsOutside: true # instead, if its container is on a machine outside of the cluster
  roles:
    model: [] # local language model
    dns: [guest/302]
    gateway: []
    vpn: [guest/300]
    proxy: []
    mail: []
    backup: [storage/cluster-backup]
    quorum: []

# Service checks: http, tcp, ping, dns, certificate or push (docs/checks.md). Admins can also add them under Services.
checks: []
#  - { name: photos, http: "http://192.168.1.30:2283", keyword: Welcome, guest: 303, everySeconds: 60, restartAfterMinutes: 20 }

# Proxmox Backup Servers (docs/reference/backup-servers.md); ./jarvis setup --add backup-server writes this. Without fingerprint and
# ca, the CAs of the system verify the server. sleeps: true is for one that is often off.
backupServers: []
#  - name: pbs
#    address: 192.168.1.70
#    fingerprint: "20:c9:…"
#    token: { id: "jarvis@pbs!jarvis", secretFile: secrets/pbs }
#    sleeps: false

# Hosts with Docker or Podman: names from ssh.hosts, or nodes
containers:
  hosts: []

# Spoken questions, answers read aloud, and alerts on /wall?voice=on (docs/reference/voice.md). Without servers the browser does the
# work, and its recognition may send your voice to its maker.
voice:
  enabled: false
  language: en-GB
  timeoutSeconds: 15
  # speech: { url: "http://192.168.1.60:8880", model: kokoro, voice: bm_george }
  # transcription: { url: "http://192.168.1.60:8081", model: whisper-1 }

# The status page /wall is dimmed to a third of its brightness during these hours. A single screen can override
# them in its URL: /wall?night=21:00-07:00 or /wall?night=off
wall:
  night: "off" # or "22:30-06:30"

# Runbooks that never start by themselves, by the names in the JSON of `/runbooks`. `all`: none does. A click still starts them.
# Settings, Automation does the same without a restart.
repairs:
  off: [] # for example [wake-node, retry-backup]
  crashEvidence: false # true: every node gets two small files, so that its journal tells a crash from a shutdown (docs/reference/problems.md)
  logLinesInAlerts: 5 # an alert quotes the last error among this many log lines; 0 = none
  # investigationsPerDay: 5 # how often a model looks for a cause by itself; 0 = only on a click; without it, llm.budget limits those of outages

# The daily report, by rules alone, to the channels in Settings, Alerts. `./jarvis report` prints it at any time
report:
  at: "14:00" # or off

# The registry of projects. Nodes, running containers, environments and `ssh.hosts` are searched over SSH, read-only.
projects:
  everyHours: 6 # 0 = only on request
  roots: [/root, /home, /opt, /srv, /var/www]
  hosts: {} # other roots by name or VMID; an empty list skips the host: { pve: [/opt, /mnt/pve/nas/code], adguard: [] }
  exclude: [] # names or paths of folders, besides node_modules and the like: [downloads, /srv/media]
  backedUp: [] # folders that something other than Proxmox backs up: ["pve:/opt"]
  contextFiles: [] # for agents, see docs/environments.md: [{ hosts: [pve], path: /root/CLAUDE.md, text: Ask before you reboot. }]
  placement: [] # advice on where projects belong: [{ languages: [Python], belongsOn: [agent1], reason: It has the GPU. }]
  depth: 5 # how many folders below a root a project may begin
  maxFiles: 500000 # for each root
  maxMinutes: 15 # for each host
  cpuPercent: 4 # of one core of the node

# Language models (optional). docs/assistant.md explains how to start a local one, and how costs are capped.
# Enter keys at /settings/secrets, or keep them in files: apiKeyFile, JARVIS_CLAUDE_KEY_FILE or JARVIS_LOCAL_KEY_FILE. The variables JARVIS_CLAUDE_KEY and
# JARVIS_LOCAL_KEY work too. For a local model without a key, JARVIS_LOCAL_URL is enough.
llm:
  # Claude answers what takes several steps, and everything if there is no local model.
  # claude:
  #   apiKeyFile: secrets/claude
  #   models: { routine: claude-haiku-5-5, complex: claude-sonnet-5-5 }
  #   prices: { claude-opus-5-6: { in: 4, out: 20 } } # only for a model that Jarvis does not know
  #   baseUrl: https://api.anthropic.com
  # Another paid provider in the place of Claude. Its key is the secret PROVIDER-key.
  # cloud:
  #   provider: openai # or gemini, openrouter
  #   model: gpt-6-luna
  #   price: { in: 0.1, out: 0.5 } # US dollars per million tokens; see the price list of the provider
  #   contextTokens: 128000
  #   baseUrl: https://api.openai.com/v1
  # Any server with the OpenAI chat completions API
  # local:
  #   url: http://192.168.1.60:8080
  #   model: qwen2.5-7b-instruct # default: the model that the server has loaded
  #   apiKeyFile: secrets/local-model
  #   contextTokens: 8192 # default: what the server reports
  #   loadMinutes: 5 # time limit for loading the model
  #   firstMinutes: 20 # time limit until the first word of an answer
  #   pauseSeconds: 120 # time limit between two words
  # Limits for the cost of paid models. Jarvis warns at 80 % and stops asking them at 100 %, until the next day or month.
  budget:
    dayUsd: 1 # or "off"
    monthUsd: 20
  # The same for Claude Code and OpenCode in all environments. If you change budget, its values are the defaults here.
  # agentBudget:
  #   dayUsd: 10
  #   monthUsd: 100
  # Who may read private text and text that others wrote: any model, or only the local one
  private: any

# Nightly backups of Jarvis itself (docs/install.md)
backups:
  # folder: /mnt/nas/jarvis # default: backups/ in the data folder
  count: 7 # how many are kept; 0 = no nightly backups
  withSecrets: false # true: also this file, tokens and keys, in plain text

# How long records are kept, in days
keep:
  eventsDays: 90
  auditDays: 730 # 0 = forever
