extends: base
description: Node.js behind nginx, with a preview in the browser
idle_stop: 8h
platform:
  disk: 12
  cores: 4
  memory: 4096
provision:
  packages: [build-essential, nginx, nodejs, npm, ripgrep]
  files:
    - path: /etc/nginx/sites-available/default
      content: |
        server {
          # Not on the network, so that nobody gets around the login of Jarvis.
          listen 127.0.0.1:80 default_server;
          location / {
            proxy_pass http://127.0.0.1:3000;
            proxy_http_version 1.1;
            proxy_set_header Host $http_host;
            proxy_buffering off;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection "upgrade";
          }
        }
  scripts:
    - name: nginx
      run: systemctl restart nginx
services:
  - { name: web, port: 80, expose: login }
