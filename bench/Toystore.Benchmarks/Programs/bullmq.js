// Adds jobs to a BullMQ queue while a worker runs them: node bullmq.js PORT JOBS CALLERS [PREFIX]
// It prints the jobs per second, from the first that is added to the last that is completed. Any error ends it.
import { Queue, Worker } from 'bullmq';

const [port, jobs, callers] = process.argv.slice(2, 5).map(Number);
const prefix = process.argv[5];
const options = { connection: { host: '127.0.0.1', port }, ...(prefix && { prefix }) };
const queue = new Queue('mail', options);
const worker = new Worker('mail', async () => {}, { ...options, concurrency: callers });
await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

const completed = new Set();
const allCompleted = new Promise((resolve, reject) => {
  worker.on('error', reject);
  worker.on('completed', (job) => {
    completed.add(job.id);
    if (completed.size === jobs) resolve();
  });
});

let added = 0;
async function produce() {
  while (added++ < jobs) await queue.add('send', { to: 'ann@example.com' });
}

const began = performance.now();
await Promise.all([allCompleted, ...Array.from({ length: callers }, produce)]);
console.log((1000 * jobs) / (performance.now() - began));
await worker.close();
await queue.close();
