-- Old jobs get the fields that they have today. Those that lie at any depth are in 0081-job-fields.ts.

-- Jarvis was certainly at work when it began a step.
update jobs set seen_at = (select max(started_at) from job_steps where job = jobs.id)
where seen_at is null and ended_at is null;

-- Their cards have named no such room, files or containers.
update jobs set input = json_insert(input, '$.saveRoom', json_array(), '$.leftOut', json_array(), '$.containers', json_array())
where kind = 'restore-over';
update jobs set input = json_insert(input, '$.containers', json_array()) where kind = 'rollback';

-- A job with `isApk` has no step that restarts services, so its result has to leave that to the owner.
update job_steps set saved = json_insert(saved, '$.warnings', json_array('apk restarts no services: restart them, or the guest.'))
where (job, name) in (
  select jobs.id, 'Install ' || (value ->> '$.ref.vmid') from jobs, json_each(input, '$.guests')
  where kind = 'guest-update' and value ->> 'isApk');
