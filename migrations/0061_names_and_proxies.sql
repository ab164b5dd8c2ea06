-- The host names and reverse proxies that an admin has accepted in the settings.
create table accepted_hosts (
  kind text not null check (kind in ('name', 'proxy')),
  value text not null,
  tells_visitors integer not null,
  primary key (kind, value)
) strict;

-- The proxy through which an admin last came over HTTPS. It has one row at most.
create table last_proxy (
  id integer primary key check (id = 1),
  address text not null,
  at integer not null
) strict;
