// Keeps a BullMQ queue and its worker busy until standard input ends: node bullmq-sustained.js PORT CALLERS WAITING
// Ten times a second it prints the number of jobs that were completed since the last line. Any error ends it.
import { Queue, Worker } from 'bullmq';

const [port, callers, waitingMax] = process.argv.slice(2, 5).map(Number);
const options = { connection: { host: '127.0.0.1', port } };
const queue = new Queue('mail', options);
const worker = new Worker('mail', async () => {}, { ...options, concurrency: callers });
await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

const paused = [];
let waiting = 0;
let completed = 0;
worker.on('error', (error) => {
  throw error;
});
worker.on('completed', () => {
  completed++;
  waiting--;
  paused.shift()?.();
});
setInterval(() => {
  console.log(completed);
  completed = 0;
}, 100);
process.stdin.on('end', () => process.exit()).resume();

async function produce() {
  for (;;) {
    while (waiting >= waitingMax) await new Promise((resume) => paused.push(resume));
    waiting++;
    await queue.add('send', { to: 'ann@example.com' }, { removeOnComplete: true });
  }
}

await Promise.all(Array.from({ length: callers }, produce));
