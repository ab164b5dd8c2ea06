-- The guests on which a person has pressed "I am working on it".
create table announced_work (
  object text primary key,
  until integer not null,
  made_by text not null
) strict;
