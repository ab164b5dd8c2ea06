-- `log_start` and `log_end`: the last attempt of a step in the log of its job, in characters.
alter table job_steps add column phase text;
alter table job_steps add column log_start integer;
alter table job_steps add column log_end integer;

-- When Jarvis read the line.
alter table claude_output add column at integer;

-- The costs of a run over time. They add up to `claude_runs.usd`.
create table claude_charges (
  run integer not null references claude_runs on delete cascade,
  at integer not null,
  usd real not null
) strict;
create index claude_charges_by_run on claude_charges (run, at);
insert into claude_charges select id, coalesce(ended_at, started_at), usd from claude_runs where usd > 0;
