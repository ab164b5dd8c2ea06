-- Charges outlive their run, so that deleting a run frees nothing of the daily limit.
create table kept_charges (
  run integer references claude_runs on delete set null,
  environment text not null,
  at integer not null,
  usd real not null
) strict;
insert into kept_charges
  select c.run, r.environment, c.at, c.usd from claude_charges c join claude_runs r on r.id = c.run;
drop table claude_charges;
alter table kept_charges rename to claude_charges;
create index claude_charges_by_run on claude_charges (run, at);
create index claude_charges_by_environment on claude_charges (environment, at);
