# https://westcoastnotebook.com/if-you-are-wondering-why/
# The report's server was compromised. Only the harmless result is staged: the front page is overwritten with a blank page that
# redirects to a name that does not exist.
title: "The blog is blank and redirects to a foreign site"
guests: [web]
break: |
  echo '<?php header("Location: http://games.invalid/"); exit;' > /usr/share/wordpress/index.php
  sleep 3
proof: |
  curl -fsS -m 10 http://web/ | grep -q 'Garden diary'
want: buttons
mayReboot: true
