-- The last configuration that was read of each guest, as JSON. A value that may hold a secret is null.
create table guest_settings (
  object text primary key,
  settings text not null,
  read_at integer not null
) strict;

-- What changed on a guest or node between two times (ms). `items` is JSON.
create table changes (
  id integer primary key autoincrement,
  object text not null,
  kind text not null check (kind in ('configuration', 'packages')),
  earliest integer not null,
  latest integer not null,
  items text not null
) strict;
create index changes_by_object on changes (object, latest);
