#!/bin/sh
# hidden: yes
# This computer uses the applications over the network, with clients that no damage reaches.
