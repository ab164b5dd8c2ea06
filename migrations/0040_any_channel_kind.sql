-- The program knows the kinds of channels, so the check that lists them goes. Only the column is replaced:
-- dropping the table would delete its alerts, and give out the ids of removed channels again.
alter table alert_channels add column any_kind text not null default '';
update alert_channels set any_kind = kind;
alter table alert_channels drop column kind;
alter table alert_channels rename column any_kind to kind;
