extends: base
description: My blog
