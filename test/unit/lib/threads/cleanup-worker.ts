import { parentPort, workerData } from 'node:worker_threads';
import { atThreadEnd, uninterrupted } from '../../../../src/lib/threads/start-worker.ts';

const { cleanups, isBusy } = workerData as { cleanups: Int32Array; isBusy: boolean };
atThreadEnd(() => Atomics.add(cleanups, 0, 1));
parentPort!.on('message', () => {}).postMessage('ready');
while (isBusy) uninterrupted(() => {});
