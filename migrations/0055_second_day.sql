-- The settings of the build, to which a reset returns. Null until a changed file is applied.
alter table environments add column built text;

-- Scripts of files stop at their first failing line. These have worked without that, and go on as before.
create table lenient_scripts (run text primary key) strict, without rowid;
with worked (settings) as (
  select settings from environments where ready_at is not null
  union all
  select json_extract(input, '$.settings') from jobs
  where kind in ('environment-build', 'environment-prepare') and state in ('done', 'running')
)
insert or ignore into lenient_scripts
select json_extract(value, '$.run') from worked, json_each(settings, '$.provision.scripts')
union
select json_extract(value, '$.run') from worked, json_each(settings, '$.on_start');

-- What a run has changed. `base`, `last`: the state of its repository at its start and its end, as JSON.
-- `diff`: for the review, masked and perhaps cut. `patch`: null if it is large or holds a secret.
create table claude_changes (
  run integer primary key references claude_runs on delete cascade,
  base text not null,
  last text,
  diff text,
  patch text,
  outcome text check (outcome in ('committed', 'pushed', 'discarded'))
) strict;

-- Messages that wait for the end of the run, and who has sent the last one, as JSON.
alter table claude_runs add column queued text;
-- A person has allowed the same for the rest of the run.
alter table claude_questions add column for_run integer not null default 0;
