-- The approved schedule of updates of each site, and its newest run. Both are JSON.
create table update_schedules (site text primary key, schedule text not null) strict;
create table update_runs (site text primary key, run text not null) strict;

-- What Jarvis found when it last asked a guest about one topic, as JSON.
create table update_looks (
  guest text not null,
  topic text not null,
  look text not null,
  primary key (guest, topic)
) strict, without rowid;

-- Since when a version of a package or image has waited, and the job that has tried it.
create table update_versions (
  guest text not null,
  name text not null,
  version text not null,
  seen_at integer not null,
  tried_in integer,
  primary key (guest, name, version)
) strict, without rowid;
