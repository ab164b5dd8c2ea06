-- The .pxarexclude files that a test has found in its container, as a JSON array. Null if it has not searched.
alter table restore_tests add column exclude_files text;
