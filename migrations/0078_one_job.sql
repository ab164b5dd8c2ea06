-- A repair whose tool starts a job takes that work into its own job. `kind`, `target` and `input` are then those of
-- the work, and the columns below keep those of the repair. `work_end` is JSON, and says how the work has ended; from
-- then on the job no longer holds `target`.
alter table jobs add column outer_kind text;
alter table jobs add column outer_target text;
alter table jobs add column outer_job text;
alter table jobs add column work_end text;

drop index jobs_open;
create unique index jobs_open on jobs (target) where ended_at is null and work_end is null;
create index jobs_outer_target on jobs (outer_target, id) where outer_target is not null;
