-- What the messages about an incident are written from, as JSON. Older rows have only their sentence.
alter table incidents add column words text;
