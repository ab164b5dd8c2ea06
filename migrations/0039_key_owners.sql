-- The person whose role limits a key, and the token with which it ends.
alter table keys add column account text collate nocase;
alter table keys add column parent text;

-- A name belongs to one valid token at a time.
update keys set parent = (
  select p.id from keys p
  where p.kind = 'token' and p.name = keys.made_by and p.id <> keys.id and p.made_at <= keys.made_at
  order by p.made_at desc limit 1)
where maker_kind = 'token';

-- A maker that has expired already was not withdrawn by anybody, so what it made keeps working.
with recursive line (id, account, revoked_at, revoked_by, ends_at) as (
  select id, iif(maker_kind = 'person', made_by, null), revoked_at, revoked_by, expires_at
  from keys where parent is null
  union
  select k.id, l.account, coalesce(k.revoked_at, l.revoked_at), coalesce(k.revoked_by, l.revoked_by),
    iif(l.ends_at > unixepoch() * 1000, min(l.ends_at, coalesce(k.expires_at, l.ends_at)), k.expires_at)
  from keys k join line l on k.parent = l.id)
update keys set account = line.account, revoked_at = line.revoked_at, revoked_by = line.revoked_by,
  expires_at = line.ends_at
from line where line.id = keys.id;

-- The token that asked for an approval; the request ends with it.
alter table approvals add column asked_token text;
update approvals set asked_token = (
  select k.id from keys k
  where k.kind = 'token' and k.name = approvals.asked_by and k.made_at <= approvals.asked_at
  order by k.made_at desc limit 1)
where state = 'open' and asked_kind = 'machine';
