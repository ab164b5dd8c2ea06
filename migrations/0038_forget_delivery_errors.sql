-- Errors of alert channels could repeat the secret of the channel. The next failure stores a masked one.
update alert_channels set error = 'Send a test to see the reason.' where error is not null;
update alerts set error = null where state != 'cancelled';
update alerts set text = '', html = null where incident in (
  select id from incidents where kind = 'jarvis.failing' and says = 'cannot send alerts');
update incidents set evidence = '[]' where kind = 'jarvis.failing' and says = 'cannot send alerts';
