/** Known faults of libSQL, each with a test that the wrapper avoids it. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Db, openDb, type SqlValue } from '../../../../lib/base/db/db.ts'

const db = suite<{ dir: string; db: Db }>('db')
db.before.each(async (t) => {
  t.dir = mkdtempSync(join(tmpdir(), 'jarvis-db-'))
  t.db = await openDb(join(t.dir, 'x.db'))
  t.db.exec('create table t (v)')
})
db.after.each((t) => {
  t.db.close()
  rmSync(t.dir, { recursive: true, force: true })
})

const kept = ({ db }: { db: Db }, value: SqlValue) => {
  db.run('insert into t values (?)', [value])
  return db.first<{ v: unknown }>('select v from t order by rowid desc limit 1')!.v
}

db('a boolean is stored as 0 or 1 (libsql aborts the process)', (t) => {
  assert.is(kept(t, true), 1)
  assert.is(kept(t, false), 0)
  t.db.run('insert into t values (:v)', { v: true })
})
db('a date is stored as milliseconds (libsql aborts the process)', (t) => {
  assert.is(kept(t, new Date(5)), 5)
})
db('bytes are stored as bytes, also a lone array (libsql aborts the process)', (t) => {
  assert.equal(Buffer.from(kept(t, new Uint8Array([1, 255])) as ArrayBuffer), Buffer.from([1, 255]))
  assert.equal(Buffer.from(kept(t, Buffer.from('x')) as ArrayBuffer), Buffer.from('x'))
})
db('undefined and null are stored as null', (t) => {
  assert.is(kept(t, undefined), null)
  assert.is(kept(t, null), null)
})
db('text is not cut at NUL', (t) => {
  assert.is(kept(t, 'a\0b'), 'a\uFFFDb')
})
db('a value that cannot be stored is refused with a clear error', (t) => {
  assert.throws(() => kept(t, (() => 1) as never), /A function cannot be stored/)
})
db('a row contains only the selected columns', (t) => {
  kept(t, 1)
  assert.equal(Object.keys(t.db.first('select v from t')!), ['v'])
  assert.is(t.db.first('select v from t where v = 9'), undefined)
})
db('whole numbers are returned unchanged, and large ones when bound as bigint', (t) => {
  assert.is(kept(t, 42), 42)
  assert.is(t.db.first<{ n: number }>('select cast(? as integer) n', [2n ** 40n])!.n, 2 ** 40)
})

db('a transaction is all or nothing, and nested ones join it', ({ db }) => {
  assert.throws(() =>
    db.tx(() => {
      db.run('insert into t values (1)')
      db.tx(() => db.run('insert into t values (2)'))
      throw new Error('no')
    }),
  )
  assert.equal(db.all('select * from t'), [])
  db.tx(() => db.tx(() => db.run('insert into t values (3)')))
  assert.is(db.all('select * from t').length, 1)
})
db('a transaction with an asynchronous function is refused and undone', ({ db }) => {
  assert.throws(() => db.tx(async () => db.run('insert into t values (1)')), /must not wait/)
  assert.equal(db.all('select * from t'), [])
})
db('statements answer right when there are more than the cache holds', ({ db }) => {
  for (let i = 0; i < 700; i++) assert.equal(db.all(`select ${i % 400} as n`), [{ n: i % 400 }])
})
db('a file that is not a database is reported with the remedy', async ({ dir }) => {
  const { writeFileSync } = await import('node:fs')
  const file = join(dir, 'bad.db')
  writeFileSync(file, 'this is not a database, not at all, in no way whatsoever'.repeat(50))
  try {
    await openDb(file)
    assert.unreachable()
  } catch (error) {
    assert.match((error as Error).message, /is not a valid database/)
    assert.match((error as { next: string }).next, /restore/)
  }
})
db('a locked database is reported as busy', async ({ db, dir }) => {
  const other = await openDb(join(dir, 'x.db'))
  other.exec('pragma busy_timeout = 20')
  db.exec('begin immediate')
  try {
    other.run('insert into t values (1)')
    assert.unreachable()
  } catch (error) {
    assert.is((error as { kind: string }).kind, 'busy')
  } finally {
    db.exec('rollback')
    other.close()
  }
})

db('a power cut loses no committed data: every commit is synced', ({ db }) => {
  assert.equal(db.first('pragma synchronous'), { synchronous: 2 })
  assert.equal(db.first('pragma journal_mode'), { journal_mode: 'wal' })
  assert.equal(db.first('pragma foreign_keys'), { foreign_keys: 1 })
})
db('a transaction takes the lock at its start, not at its first write', async ({ db, dir }) => {
  const other = await openDb(join(dir, 'x.db'))
  other.exec('pragma busy_timeout = 20')
  db.tx(() => {
    db.all('select 1 from t')
    assert.throws(() => other.run('insert into t values (1)'), /locked/)
  })
  other.close()
})
db('a full disk is reported, and so is the first write that works again', async ({ dir }) => {
  const heard: string[] = []
  const told = await openDb(join(dir, 'told.db'), {
    onRefused: () => heard.push('full'),
    onStored: () => heard.push('stored'),
  })
  told.exec('create table t (v)')
  told.exec('pragma max_page_count = 3')
  assert.throws(() => told.run('insert into t values (?)', [Buffer.alloc(50_000)]), /disk is full/)
  told.tx(() => told.all('select * from t'))
  told.exec('pragma max_page_count = 1000')
  told.run('insert into t values (1)')
  assert.equal(heard, ['full', 'stored'])
  told.close()
})

db('after a clean close the database is a single file', async ({ db, dir }) => {
  const { copyFileSync } = await import('node:fs')
  db.run('insert into t values (7)')
  db.close()
  copyFileSync(join(dir, 'x.db'), join(dir, 'alone.db'))
  const alone = await openDb(join(dir, 'alone.db'))
  assert.is(alone.first<{ v: number }>('select v from t')!.v, 7)
  alone.close()
})

db.run()
