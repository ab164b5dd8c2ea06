-- The largest parts of a disk, as JSON, to tell later what has grown. `at` in ms.
create table space_looks (disk text not null, at integer not null, parts text not null, primary key (disk, at)) strict;
