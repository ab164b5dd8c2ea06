-- A wall key for the household opens only the status page.
alter table keys add column status_only integer not null default 0;
