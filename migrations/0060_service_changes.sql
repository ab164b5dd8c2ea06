-- Changes inside guests: files, images and versions, each with the services that it belongs to.
create table new_changes (
  id integer primary key autoincrement,
  object text not null,
  kind text not null,
  earliest integer not null,
  latest integer not null,
  items text not null,
  services text
) strict;
insert into new_changes select id, object, kind, earliest, latest, items, null from changes;
drop table changes;
alter table new_changes rename to changes;
create index changes_by_object on changes (object, latest);

-- What the last survey has found of the services of each guest. It holds no contents.
create table guest_surveys (
  object text primary key,
  survey text not null
) strict;

-- The paths that the owner has added to the survey of a guest, or left out.
create table surveyed_paths (
  object text primary key,
  paths text not null
) strict;
