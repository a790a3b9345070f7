// Measures how long the machine stalls. The meter has its own thread, because a test that blocks
// its own event loop must not count as a stall of the machine.

import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker, parentPort, workerData } from 'node:worker_threads';

const PERIOD_MS = 250;

export class StallMeter {
  #worker;

  // With `disk`, a slow write to the temporary directory is a stall, too.
  static async start(disk) {
    const meter = new StallMeter();
    meter.#worker = new Worker(new URL(import.meta.url), { workerData: { isMeter: true, disk } });
    await meter.take();
    return meter;
  }

  // Returns the longest stall since the previous call, in milliseconds.
  async take() {
    this.#worker.postMessage('take');
    return (await once(this.#worker, 'message'))[0];
  }

  async stop() {
    await this.#worker.terminate();
  }
}

// The result is empty if the process has ended.
function readNumbers(pid, file) {
  try {
    return fs.readFileSync(`/proc/${pid}/task/${pid}/${file}`, 'ascii').match(/\d+/g) ?? [];
  } catch {
    return [];
  }
}

const withDescendants = (pid) => [pid, ...readNumbers(pid, 'children').flatMap(withDescendants)];

function openUnlinkedFile() {
  const path = join(tmpdir(), `muster-stalls-${process.pid}`);
  const file = fs.openSync(path, 'wx');
  fs.unlinkSync(path);
  return file;
}

function measure({ disk }) {
  const file = disk && openUnlinkedFile();
  const queued = new Map(); // by process id: its time in the run queue, in total and in this stall
  let longest = 0;
  let due = performance.now();
  const probe = () => {
    const begin = Math.min(due, performance.now());
    if (disk) {
      fs.writeSync(file, '.');
      fs.fsyncSync(file);
    }
    for (const pid of withDescendants(process.pid)) {
      const total = (readNumbers(pid, 'schedstat')[1] ?? 0) / 1e6;
      const [before, earlier] = queued.get(pid) ?? [total, 0];
      const stall = earlier + total - before;
      longest = Math.max(longest, stall);
      // A stall lasts for as long as a process spends most of each period waiting for a CPU.
      queued.set(pid, [total, total - before > PERIOD_MS / 2 ? stall : 0]);
    }
    longest = Math.max(longest, performance.now() - begin);
    due = performance.now() + PERIOD_MS;
    timer.refresh();
  };
  const timer = setTimeout(probe, PERIOD_MS);
  parentPort.on('message', () => {
    probe();
    parentPort.postMessage(longest);
    longest = 0;
    queued.forEach(([total], pid) => queued.set(pid, [total, 0]));
  });
}

if (workerData?.isMeter) measure(workerData);
