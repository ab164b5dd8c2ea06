-- Jarvis has proposed such a check, and chooses its question once more when its service answers.
alter table checks add column is_provisional integer not null default 0;

-- Only an accepted proposal has its guest or node right after its name. The form and the import store
-- the address there, so a check that the owner has written or edited is left alone.
update checks set is_provisional = 1
where (select key from json_each(definition) order by id limit 1 offset 1) in ('guest', 'node');
