-- What people learnt from incidents. A note outlives its incident. `name` is that of the object at the
-- time, because Proxmox gives the number of a deleted guest to the next one.
create table kept_notes (
  id integer primary key autoincrement,
  object text not null,
  kind text not null,
  name text not null,
  says text not null,
  text text not null,
  incident integer references incidents on delete set null,
  made_by text not null,
  made_at integer not null,
  unique (object, kind, text)
) strict;
