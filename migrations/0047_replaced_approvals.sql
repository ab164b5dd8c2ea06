-- A request whose plan has changed ends, and a new one with the new plan names it here.
alter table approvals add column replaces integer;
create index approvals_replaces on approvals (replaces) where replaces is not null;
