-- The revert to old images is a trial, so a running one gets the input and the steps of that job.
create temp table running_reverts as
  select id from jobs where kind = 'update-revert' and state = 'running';

update job_steps
set name = iif(position = 0, 'Make the change', 'Check the services'),
  position = position * 2 + 11,
  saved = case
    when position > 0 then saved
    when state = 'done' then json_set(coalesce(saved, '{}'), '$."began old-images"', json('true'), '$.fault', '')
    else json_set(coalesce(saved, '{}'), '$."began old-images"', json('true'))
  end
where job in running_reverts;

-- A job that has not yet asked whether the old images are still there does so in its first step.
insert into job_steps (job, position, name, state)
select job, 10, 'Keep the present state', iif(json_extract(saved, '$.refusal') = '', 'done', 'waiting')
from job_steps where job in running_reverts and position = 11;

insert into job_steps (job, position, name, state)
select id, column1, column2, 'waiting'
from running_reverts, (values (12, 'Start the services'), (14, 'Return if it has not helped'), (15, 'Result'));

update job_steps set position = position - 10 where job in running_reverts;

update jobs
set input = json_set(
  json_remove(input, '$.update', '$.health'),
  '$.parts', json_array(json_object('kind', 'old-images', 'part', json_extract(input, '$.update'))),
  '$.starts', json_array(),
  '$.expected', json_object(
    'services', json((
      select json_group_array(json_object('kind', 'container', 'name', value))
      from json_each(input, '$.health.containers')
    )),
    'checks', json_extract(input, '$.health.checks'),
    'dependants', json_array(),
    'wasDown', json('true')
  ),
  '$.at', started_at
)
where kind = 'update-revert';

drop table running_reverts;

-- A verdict has one of three answers, and its text is a clause.
update job_steps
set saved = json_set(saved, '$.verdict', json_object(
  'is', iif(json_extract(saved, '$.verdict.hasHelped'), 'works', 'broken'),
  'text', rtrim(json_extract(saved, '$.verdict.text'), '.')
))
where name = 'Check the services' and json_extract(saved, '$.verdict') is not null
  and job in (select id from jobs where kind = 'change-revert' and state = 'running');

-- The revert of a setting starts a job on its guest, so the repair that waits for it must not occupy that guest.
update or ignore jobs
set target = json_extract(input, '$.problem'), input = json_set(input, '$.isBeside', json('true'))
where kind = 'runbook' and state = 'running' and json_extract(input, '$.steps[0].tool') = 'guest_revert_change';
