-- What the owner has written on the status page. There is at most one row.
create table status_page (
  id integer primary key check (id = 1),
  title text not null,
  note text not null,
  noted_at integer not null
);
