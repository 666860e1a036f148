/**
 * Node loads this module before the program of a container, in all its threads. It connects the process to the pod
 * network, and ends it when the kubelet is gone.
 */
import { flushCompileCache } from 'node:module';
import { Socket } from 'node:net';
import { isMainThread } from 'node:worker_threads';
import { NetworkFiles } from '../network/files.ts';
import { patchConnect } from './connect.ts';
import { patchListen } from './listen.ts';
import { patchLookup } from './lookup.ts';
import { KUBELET_PIPE_FD, readPodParameters } from './pod-parameters.ts';

/** When the compile cache is written. A killed process would lose it, and the first validators need that of the operator within seconds. */
const FLUSH_CACHE_MS = [2000, 4000, 6000, 10_000];

const pod = readPodParameters(import.meta.url);
const network = new NetworkFiles(pod.network);
if (isMainThread) {
  const kubeletPipe = new Socket({ fd: KUBELET_PIPE_FD });
  kubeletPipe.on('error', () => undefined);
  kubeletPipe.on('close', () => process.kill(process.pid, 'SIGTERM'));
  kubeletPipe.resume().unref();
  for (const delay of FLUSH_CACHE_MS) setTimeout(flushCompileCache, delay).unref();
}
patchLookup(pod, network);
patchListen(pod, network);
patchConnect(pod, network);
