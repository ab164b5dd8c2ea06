-- How guests that are off have ended. `since`: tasks from then on can explain the end; 0 = Jarvis did not
-- see it run. `failed_start`: the UPID of a start that failed. `is_pending`: not yet explained.
create table guest_ends_new (
  vmid integer primary key,
  at integer not null,
  stopped_by text,
  should_run integer not null,
  sign text,
  since integer not null default 0,
  failed_start text,
  is_pending integer not null default 0
) strict;
-- `clean` came from a line that systemd also writes for a crash.
insert into guest_ends_new (vmid, at, stopped_by, should_run, sign)
  select vmid, at, stopped_by, should_run, nullif(sign, 'clean') from guest_ends;
drop table guest_ends;
alter table guest_ends_new rename to guest_ends;

-- The last boot of each node. `noticed_at`: when Jarvis saw that it had restarted; null = first sight.
create table node_boots (
  node text primary key,
  at integer not null,
  previous_at integer,
  noticed_at integer,
  was_shut_down integer,
  ready_at integer
) strict, without rowid;

-- When Jarvis starts a guest again; guests without a row have the default.
create table restart_policies (
  vmid integer primary key,
  policy text not null,
  made_by text not null,
  made_at integer not null
) strict;
