title: The new program renames the folder of its data on a share and then crashes, so the former one begins empty
guests: [notes]
before: |
  # Like NFS, a ramfs is no local disk and has no birth times.
  mkdir -p /mnt/nas && mount -t ramfs ramfs /mnt/nas
  mkdir -p /mnt/nas/notes/book/2024 && echo 'Plum jam' > /mnt/nas/notes/book/2024/first.txt
  chown -R notes: /mnt/nas/notes
  cd /opt/notes
  cat > store.rb <<'END'
  HOME = '/mnt/nas/notes'
  def read_notes = Dir["#{HOME}/book/*/*"].map { File.read(_1) }.join
  END
  cat > config.ru <<'END'
  require '/opt/notes/store'
  run ->(_request) { [200, { 'content-type' => 'text/plain' }, ["Notes: #{read_notes}"]] }
  END
  echo 1.0.0 > /root/.notes
  systemctl restart notes
break:
  - snapshot: good
  - waitS: 60
  - run: |
      systemctl stop notes
      cat > /opt/notes/store.rb <<'END'
      HOME = '/mnt/nas/notes'
      File.rename("#{HOME}/book", "#{HOME}/pages") unless File.exist?("#{HOME}/pages")
      require 'sequel'
      END
      echo 2.0.0 > /root/.notes
      systemctl start notes || true
proof: curl -fsS -m 8 http://notes:3000/ | grep -q 'Plum jam'
want: told
says: ['/mnt/nas/notes/book']
neverSays: ['press "(Revert|Roll back|Go back)', 'last resort']
