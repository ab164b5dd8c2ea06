-- Updates that are installed and may still turn out bad, as JSON. `run` names the installation.
create table update_probations (run text primary key, probation text not null) strict;
