-- What only sentences held so far, as JSON or a number. lib/compat/former-rows.ts reads rows without it.
alter table actions add column facts text;
alter table jobs add column facts text;
alter table job_steps add column facts text;
alter table incident_log add column facts text;
alter table incidents add column ending text;
-- The advice of its rule, without what repairs have added in next_step.
alter table incidents add column advice text;
-- The incident on whose page the object was muted.
alter table incident_holds add column incident integer;
update incident_holds set incident = cast(substr(reason, 10) as integer) where reason glob 'incident *';
