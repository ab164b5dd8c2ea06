-- The registry of projects. Times are milliseconds since 1970.
create table projects (
  id integer primary key autoincrement,
  identity text not null unique, -- host and path; on a network storage, its source and path
  host_id text not null,
  facts text not null, -- JSON
  readme text not null,
  search_text text not null, -- in small letters
  first_seen integer not null,
  last_seen integer not null,
  gone_at integer
) strict;
create index projects_by_host on projects (host_id);

create table project_changes (
  id integer primary key autoincrement,
  project_id integer not null references projects (id) on delete cascade,
  kind text not null,
  at integer not null
) strict;
create index project_changes_by_project on project_changes (project_id);
create index project_changes_by_time on project_changes (at);

-- The last scan of each host.
create table project_scans (
  host_id text primary key,
  scan text not null -- JSON
) strict;
