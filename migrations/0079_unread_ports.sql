-- Why Jarvis cannot read the rules that close its ports. It is stored, so that a restart does not end the warning.
alter table environments add column why_ports_unread text;
