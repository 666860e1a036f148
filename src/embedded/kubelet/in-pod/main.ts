/**
 * Node loads this module before the program of a container, in all its threads. It connects the process to the pod
 * network, and ends it when the kubelet is gone.
 */
import { flushCompileCache } from 'node:module';
import { Socket } from 'node:net';
import { isMainThread } from 'node:worker_threads';
import { NetworkFiles } from '../network/files.ts';
import { connectInside } from './connect.ts';
import { listenInside } from './listen.ts';
import { resolveInside } from './lookup.ts';
import { LIFELINE, readInside } from './pod-parameters.ts';

/** Interval at which the compile cache is written, ms. A killed process would lose it. */
const COMPILED_MS = 10_000;

const inside = readInside(import.meta.url);
const network = new NetworkFiles(inside.network);
if (isMainThread) {
  const lifeline = new Socket({ fd: LIFELINE });
  lifeline.on('error', () => undefined);
  lifeline.on('close', () => process.kill(process.pid, 'SIGTERM'));
  lifeline.resume().unref();
  setTimeout(flushCompileCache, COMPILED_MS).unref();
}
resolveInside(inside, network);
listenInside(inside, network);
connectInside(inside, network);
