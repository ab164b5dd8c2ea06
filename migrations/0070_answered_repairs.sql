-- The incidents and changes that a person has answered, and that Jarvis therefore does not revert unasked.
create table answered_repairs (
  subject text primary key,
  at integer not null
) strict;
