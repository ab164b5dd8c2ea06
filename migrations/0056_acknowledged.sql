-- An acknowledged incident is still repaired, so its acknowledgement is kept beside its state.
alter table incidents add column acknowledged_at integer;

update incidents
set acknowledged_at = coalesce(
  (select max(at) from incident_log where incident = incidents.id and what = 'state'),
  opened_at
)
where state = 'dismissed';
