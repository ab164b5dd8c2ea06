-- Earlier releases let a check pass in a copy on a server error, and ignored its JSON query.
alter table restore_tests add column is_lenient integer not null default 0;

update restore_tests set is_lenient = 1 where proof = 'checks';
