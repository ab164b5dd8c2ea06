-- Checks that admins have added or imported. Those of jarvis.yaml and of environments have no row.
create table checks (
  name text primary key collate nocase,
  definition text not null,
  made_by text not null,
  made_at integer not null
) strict;

-- What is learnt about a check of any origin and must survive a restart, as JSON.
create table check_memory (
  name text primary key collate nocase,
  memory text not null
) strict;

-- By the hour: seconds up and down, and the number and total time of the good answers.
create table check_hours (
  name text not null collate nocase,
  at integer not null,
  up real not null,
  down real not null,
  answers integer not null,
  ms real not null,
  primary key (name, at)
) strict, without rowid;
