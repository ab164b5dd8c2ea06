-- Old investigations, approval cards and settings of containers become what today's code would have stored.

-- The incident of a failed investigation tells of it, so its job needs no attention.
update jobs set needs_attention = 0 where needs_attention = 1 and target glob 'incident/*';

-- A plan without `isHarmless` has its warnings and commands among the details, which a card now folds.
update approvals set plan = json_insert(plan, '$.showsCalls', json('true'), '$.warnings', json((
  select json_group_array(value) from json_each(ifnull(plan -> 'checked', json_array(plan ->> 'before')))
  where instr(value, 'CAREFUL'))))
where json_type(plan, '$.isHarmless') is null;

-- These readings lack the keys of their raw lines, so each line would count as new. The next reading replaces them.
delete from guest_settings where json_type(settings, '$.lxc') is not null and not instr(settings, '"lxc.');
