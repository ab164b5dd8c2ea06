-- Guests that a job has restored only to try them. The row is written before the guest exists.
-- `site` is '' for the site without an id. `slot` tells the copies of one job apart.
create table guest_copies (
  id integer primary key autoincrement,
  site text not null,
  vmid integer not null,
  node text not null,
  kind text not null check (kind in ('lxc', 'qemu')),
  job integer not null,
  slot text not null,
  marker text not null,
  as_root integer not null,
  removed_at integer
) strict;

-- `guest` is a ref such as berlin:303. Times in ms. `backup` is null if none was found.
create table restore_tests (
  id integer primary key autoincrement,
  guest text not null,
  backup text,
  backup_at integer,
  at integer not null,
  outcome text not null check (outcome in ('passed', 'failed', 'not-run')),
  proof text,
  recover_s real,
  text text not null,
  job integer
) strict;
create index restore_tests_by_guest on restore_tests (guest, id);

-- The approved schedule of each site, as JSON.
create table restore_test_plans (
  site text primary key,
  plan text not null
) strict;
