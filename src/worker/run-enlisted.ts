import { enlistedName } from '../api/index.ts';
import type { Employment } from './employment.ts';
import { runWorker } from './run-worker.ts';
import type { WorkerEvent, WorkerOptions } from './types.ts';
import { keyOfWork, type WorkFile } from './work-file.ts';

/** The latest time of a Date. A deposit does not expire. */
const NEVER_MS = 8.64e15;

/** Like `runWorker`, for as long as deposit, offer and pay are in order. @throws WorkerError, or ChainError at the start */
export async function runEnlisted(
  file: WorkFile,
  employment: Employment,
  options: Omit<WorkerOptions, 'invitation' | 'offered'>,
): Promise<void> {
  const stop = new AbortController();
  const signal = AbortSignal.any([options.signal, stop.signal]);
  const place = await employment.begin(signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  if (place === undefined) return;
  const name = enlistedName(keyOfWork(file));
  const invitation = { ...place, name, identity: file.identity, until: new Date(NEVER_MS) };
  const onEvent = (event: WorkerEvent): void => {
    if (event.kind === 'task' && event.outcome === 'accepted') employment.earn(event.rows);
    options.onEvent(event);
  };
  const both = [
    runWorker({ ...options, invitation, offered: () => employment.place ?? place, onEvent, signal }),
    employment.watch(signal),
  ];
  try {
    await Promise.race(both);
  } finally {
    stop.abort();
    await Promise.allSettled(both);
  }
}
