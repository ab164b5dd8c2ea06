-- A VMID is unique only within its site. '' is the site without an id.
create table guest_ends_new (
  vmid integer not null,
  at integer not null,
  stopped_by text,
  should_run integer not null,
  sign text,
  since integer not null default 0,
  failed_start text,
  is_pending integer not null default 0,
  site text not null default '',
  primary key (site, vmid)
) strict;
insert into guest_ends_new select *, '' from guest_ends;
drop table guest_ends;
alter table guest_ends_new rename to guest_ends;

create table restart_policies_new (
  vmid integer not null,
  policy text not null,
  made_by text not null,
  made_at integer not null,
  site text not null default '',
  primary key (site, vmid)
) strict;
insert into restart_policies_new select *, '' from restart_policies;
drop table restart_policies;
alter table restart_policies_new rename to restart_policies;
