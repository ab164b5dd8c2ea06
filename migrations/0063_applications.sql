-- The units and containers that Jarvis has seen on each machine, and the ids of their applications.
create table machine_applications (
  object text primary key,
  record text not null
) strict;
