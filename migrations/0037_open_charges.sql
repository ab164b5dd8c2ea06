-- What an answer on its way through the relay has cost so far, as JSON. A row that a start finds was left by a killed server.
create table claude_open_charges (
  id text primary key,
  run integer not null references claude_runs on delete cascade,
  charge text not null
) strict;
