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

-- Results by the hour. `ms` is the sum of the response times of those that passed.
create table check_hours (
  name text not null collate nocase,
  at integer not null,
  passed integer not null,
  failed integer not null,
  ms integer not null,
  primary key (name, at)
) strict, without rowid;
