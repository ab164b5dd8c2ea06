-- The record of an outage as JSON. Without it, the checks of an incident are read from its evidence.
alter table incidents add column outage text;
