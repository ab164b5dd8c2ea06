-- The stored updates of guests get the steps and the fields of a trial.
create temp view updates as select id from jobs where kind = 'guest-update';

-- A release that restarted no services after apk left the verdict to the owner, so its snapshot stays.
update jobs set input = json_set(json_insert(input, '$.probationHours', 0),
  '$.keepSnapshot', json(iif(instr(input, '"isApk":true'), 'true', input -> 'keepSnapshot')),
  '$.guests', json((select json_group_array(json_insert(value, '$.stateBackup', json_object('whyNot',
    'An earlier version of Jarvis began this update, and has planned no such backup.'))) from json_each(input, '$.guests'))))
where id in updates;

update job_steps set saved = nullif(json_patch(ifnull(saved, '{}'), case
  when name glob 'Download *' and state = 'done' and not ifnull(json_array_length(saved, '$.packages'), 0) then '{"is idle":true}'
  when name glob 'Check before *' then json_object('what worked', saved -> 'health')
  -- The releases without a mark did not store that an installation had begun.
  when name glob 'Install *' then json_object('fault', saved ->> '$.failure.text', 'is unchanged', saved -> '$.failure.isUnchanged',
    'began update', 1, 'is confirmed', ifnull(saved ->> 'is confirmed', (select 0 from jobs where id = job and not instr(input, '"mark"'))))
  when name glob 'Restart services *' and state = 'done' then json_object('fault', saved ->> 'broken', 'restarted', text)
  when name glob 'Reboot *' then json_object('fault', saved ->> 'broken', 'has rebooted', saved -> 'is done')
  when (name glob 'Check after *' or name glob 'Roll back *') and state = 'done' and text != 'not needed' then json_object('verdict',
    json_object('is', iif(coalesce(saved ->> 'broken', saved ->> 'stillBroken') is null, 'works', 'broken'),
      'text', coalesce(saved ->> 'broken', saved ->> 'stillBroken')))
  when saved ->> 'has helped' then '{"verdict":{"is":"works"}}'
  when saved ->> 'run back' is not null then '{"found data":{}}'
  else '{}' end), '{}')
where job in updates and attempt > 0;

-- The guest of Jarvis went back to its old images in the step for the rollback.
update job_steps set name = replace(name, 'Roll back', 'Go back to the old images') where (job, name) in
  (select jobs.id, 'Roll back ' || (value ->> '$.ref.vmid') from jobs, json_each(input, '$.guests') where jobs.id in updates and value ->> 'hasJarvis');

-- The check joins the snapshot after it, and the reboot joins the restart before it. The first that is not done gives the state.
create temp table joining as select *, position + iif(name glob 'Reboot *', -1, 1) as target
  from job_steps where job in updates and (name glob 'Check before *' or name glob 'Reboot *');
update job_steps as own set saved = nullif(json_patch(ifnull(own.saved, '{}'), ifnull(other.saved, '{}')), '{}')
  from joining as other where own.job = other.job and own.position = target;
update job_steps as own set (state, attempt, text, started_at, ended_at) = (other.state, other.attempt, other.text, other.started_at, other.ended_at)
  from joining as other where own.job = other.job and own.position = target and other.state != 'done' and own.state in ('done', iif(target > other.position, 'waiting', ''));
delete from job_steps where (job, position) in (select job, position from joining);
drop table joining;
drop view updates;
