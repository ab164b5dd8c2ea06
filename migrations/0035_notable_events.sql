-- The HUD asks for events above the severity `info`, which are few among many.
drop index events_loud;
create index events_notable on events (severity) where severity > 0;
create index events_notable_kind on events (kind) where severity > 0;
