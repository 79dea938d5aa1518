-- history.db in format 1: container a has used 1 and 3 cores in one minute.
PRAGMA user_version = 1;
CREATE TABLE series (
  id INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER, name TEXT, service TEXT, stack TEXT,
  newest INTEGER, UNIQUE (kind, name, service, stack));
CREATE TABLE minutes (time INTEGER, series INTEGER, bucket BLOB, PRIMARY KEY (time, series)) WITHOUT ROWID;
CREATE TABLE quarters (time INTEGER, series INTEGER, bucket BLOB, PRIMARY KEY (time, series)) WITHOUT ROWID;
CREATE TABLE events (position INTEGER PRIMARY KEY, time INTEGER, json TEXT);
INSERT INTO series VALUES (1, 1, 'a', '', '', 1800057600);
-- The floats 2, 4 and 3, in little-endian order: samples, sum and maximum.
INSERT INTO minutes VALUES (1800057600, 1, X'000000400000804000004040');
INSERT INTO quarters VALUES (1800057600, 1, X'000000400000804000004040');
