-- Old schedules, chat steps, marks, pairings and runs of agents get the fields and the shapes that they have today.

-- A schedule without a probation of its own has had the usual one.
update update_schedules set schedule = json_insert(schedule, '$.probationHours', 24);
update update_runs set run = json_insert(run, '$.bounds.probationHours', 24);

-- A text of the chat had only the list of its offers.
update steps set args = json_object('offers', json(args)) where kind = 'say' and args glob '[[]*';

-- The known guests move into 16 parts. The next poll drops them from their former mark.
insert or replace into cluster_marks (name, value)
select name || '-guests-' || ((guest.value ->> 0) % 16), json_group_array(json(guest.value))
from cluster_marks, json_each(cluster_marks.value, '$.guests') as guest
where name = 'known' or name glob '*:known' group by 1;

-- A pairing with Telegram lasts as long as the present password. One without an account ends at the next start.
update alert_settings set value = json_set(value, '$.people', json((
  select json_group_array(json_insert(person.value, '$.passwordAt',
    ifnull((select password_at from accounts where id = person.value ->> 'accountId'), 0)))
  from json_each(alert_settings.value, '$.people') as person)))
where name glob 'bot-*';

-- The time of a base is in whole seconds, so a file of that second may be older than the run.
update claude_changes set base = json_insert(base, '$.starts',
  json_array(json_object('tree', base ->> 'tree', 'at', (base ->> 'at') + 1, 'unseen', json_array())))
where base ->> 'at' > 0;
