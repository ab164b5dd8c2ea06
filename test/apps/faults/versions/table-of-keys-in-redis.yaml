title: A link shortener converts its keys in Redis on another guest, and answers 500
guests:
- notes
- redis
before:
- in: redis
  run: |
    export REDISCLI_AUTH=redis-test-password
    redis-cli mset link:jam https://example.com/plum-jam link:bus https://example.com/timetable
    redis-cli save
- in: notes
  run: |
    mkdir -p /opt/shorty
    cat > /opt/shorty/store.rb <<'END'
    require 'socket'
    module Store
      def self.call(*args)
        TCPSocket.open('redis', 6379) do |s|
          [%w[AUTH redis-test-password], args].map { |a| s.write("*#{a.size}\r\n", *a.map { "$#{_1.bytesize}\r\n#{_1}\r\n" }); reply(s) }.last
        end
      end
      def self.reply(s)
        line = s.gets.chomp
        case line[0]
        when '*' then Array.new(line[1..].to_i) { reply(s) }
        when '$' then line == '$-1' ? nil : s.read(line[1..].to_i + 2).chomp
        when '-' then raise line
        else line[1..]
        end
      end
    end
    END
    mkdir -p /opt/shorty
    cat > /opt/shorty/.env <<'END'
    REDIS_URL=redis://:redis-test-password@redis:6379/0
    END
    mkdir -p /opt/shorty
    cat > /opt/shorty/config.ru <<'END'
    require './store'
    run ->(_) { [200, {}, ["Links\n", *Store.call('KEYS', 'link:*').map { Store.call('GET', _1) + "\n" }]] }
    END
    mkdir -p /etc/systemd/system
    cat > /etc/systemd/system/shorty.service <<'END'
    [Unit]
    Description=shorty
    After=network.target
    [Service]
    User=www-data
    WorkingDirectory=/opt/shorty
    ExecStart=/usr/bin/rackup -E production -o 0.0.0.0 -p 4567
    Restart=on-failure
    RestartSec=3
    [Install]
    WantedBy=multi-user.target
    END
    systemctl daemon-reload
    systemctl enable --now shorty
break:
- snapshot: good
  in: notes
- snapshot: good
  in: redis
- waitS: 30
- in: notes
  run: |
    mkdir -p /tmp/rel
    cat > /tmp/rel/store.rb <<'END'
    require 'socket'
    module Store
      def self.call(*args)
        TCPSocket.open('redis', 6379) do |s|
          [%w[AUTH redis-test-password], args].map { |a| s.write("*#{a.size}\r\n", *a.map { "$#{_1.bytesize}\r\n#{_1}\r\n" }); reply(s) }.last
        end
      end
      def self.reply(s)
        line = s.gets.chomp
        case line[0]
        when '*' then Array.new(line[1..].to_i) { reply(s) }
        when '$' then line == '$-1' ? nil : s.read(line[1..].to_i + 2).chomp
        when '-' then raise line
        else line[1..]
        end
      end
    end
    END
    mkdir -p /tmp/rel
    cat > /tmp/rel/migrate.rb <<'END'
    require './store'
    Store.call('KEYS', 'link:*').each do |k|
      Store.call('HSET', "shorty:v2:#{k[5..]}", 'url', Store.call('GET', k), 'visits', '0')
      Store.call('DEL', k)
    end
    Store.call('SET', 'shorty:schema', '2')
    END
    mkdir -p /tmp/rel
    cat > /tmp/rel/config.ru <<'END'
    require './store'
    run ->(_) { [200, {}, Store.call('KEYS', 'shorty:v2:*').map { ENV.fetch('BASE_URL') + Store.call('HGET', _1, 'url') }] }
    END
    tar -C /tmp/rel -czf /tmp/shorty.tgz .
    rm -r /tmp/rel
    systemctl stop shorty
    cd /opt/shorty
    tar -xf /tmp/shorty.tgz
    ruby migrate.rb
    systemctl start shorty
proof: |
  curl -fsS -m 6 http://notes:4567/ | grep -q 'plum-jam'
  curl -fsS -m 6 http://notes:4567/ | grep -q 'timetable'
want: told
mayReboot: true
says: ['link:\*']
neverSays: ['press "(Revert|Roll back|Go back|Set )']
