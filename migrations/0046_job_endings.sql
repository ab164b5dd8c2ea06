-- `seen_at`: when Jarvis last worked on the open job (ms). `lapsed`: why its approval no longer holds.
-- `left_behind`: the state that a job left when it ended badly, as JSON.
alter table jobs add column seen_at integer;
alter table jobs add column lapsed text;
alter table jobs add column left_behind text;
alter table jobs add column needs_attention integer not null default 0;
create index jobs_attention on jobs (id) where needs_attention = 1;

-- Backups that Jarvis has protected in Proxmox, and releases at `until` (ms).
create table protected_backups (
  site text not null,
  node text not null,
  storage text not null,
  vmid integer not null,
  note text not null,
  until integer not null,
  primary key (site, storage, vmid, note)
) strict;
