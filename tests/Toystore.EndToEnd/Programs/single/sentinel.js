// Counts through Sentinel: node sentinel.js ioredis|node-redis PAUSE_MS PORT...
// It prints a line every 200 ms or so, and fails if it gets a number twice or none for ten seconds.
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { createSentinel } from '@redis/client'
import { Redis } from 'ioredis'

const [library, pauseMs, ...ports] = process.argv.slice(2)
const sentinels = ports.map(port => ({ host: '127.0.0.1', port: Number(port) }))
const name = 'mymaster'
const client = library === 'ioredis' ? new Redis({ sentinels, name }) : createSentinel({ sentinelRootNodes: sentinels, name })
client.on('error', () => {})
if (library === 'node-redis') {
  await client.connect()
}

const silence = setTimeout(() => assert.fail(`${library}, with pauses of ${pauseMs} ms: no number for ten seconds`), 10_000)
const numbersPerLine = Math.ceil(200 / pauseMs)
for (let last = 0, count = 0; ; await pause(Number(pauseMs))) {
  const number = await client.incr(`count:${library}`).catch(() => null)
  if (number !== null) {
    assert.ok(number > last)
    last = number
    silence.refresh()
    if (++count % numbersPerLine === 0) {
      console.log('done')
    }
  }
}
