-- An ordinary table keeps blocks that are written together in the same pages, and its index grows
-- at one end. Without a rowid, each block had an overflow page of its own.
create table samples_new (
  subject text not null,
  step integer not null,
  start integer not null,
  data blob not null,
  primary key (step, start, subject)
) strict;
insert into samples_new select subject, step, start, data from samples order by step, start, subject;
drop table samples;
alter table samples_new rename to samples;

-- Minutes that are not yet in `samples`, of all subjects of a site ('' if it has no id).
-- `subjects` is a JSON array. `data` has `slots` floats for each metric of each subject, from
-- minute `first` of the hour that begins at `start` (ms).
create table recent_samples (
  id integer primary key,
  site text not null,
  start integer not null,
  first integer not null,
  slots integer not null,
  subjects text not null,
  data blob not null
) strict;
