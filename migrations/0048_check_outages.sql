-- The outages of checks that have ended. One that lasts is in check_memory.
create table check_outages (
  name text not null collate nocase,
  began_at integer not null,
  ended_at integer not null,
  reason text not null,
  primary key (name, began_at)
) strict, without rowid;
