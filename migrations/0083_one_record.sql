-- The end of a job completes the entries of the audit log that name it.
create index audit_job on audit (entry ->> '$.job') where entry ->> '$.job' is not null;

-- A job runs in the name of its approver, and now also names who has asked for it.
-- The plus takes the affinity from the ID, without which SQLite would not use this index.
create index actions_job on actions (facts ->> '$.job') where facts ->> '$.job' is not null;
update jobs
set requester = json_set(requester, '$.askedBy',
  (select asked_by from actions where facts ->> '$.job' = +jobs.id order by id desc))
where outer_job is null
  and (select asked_by from actions where facts ->> '$.job' = +jobs.id order by id desc) is not null;
drop index actions_job;
