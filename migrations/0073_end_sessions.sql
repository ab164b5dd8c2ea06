-- Up to 0.6.0 a login could pass over plain HTTP, and a cookie that somebody has read there would work over HTTPS.
delete from sessions;
