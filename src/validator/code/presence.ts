/**
 * `GET /v1/presence` is never answered. The kernel holds its connection for the process of the code, however busy that is, and closes it when
 * the process ends. So the validator notices a pod that is lost during a long task.
 */
import type { Socket } from 'node:net';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { TrainingPod } from './training-pod.ts';

/** A machine that fails closes nothing. Probes begin after this time, and end the connection if they are not answered. */
const KEEP_ALIVE_MS = 15_000;

/** @param podOf undefined for a request without a valid token */
export function servePresence(
  http: FastifyInstance,
  podOf: (request: FastifyRequest) => TrainingPod | undefined,
): void {
  /** A Model has one such connection. The newer one replaces the earlier. */
  const held = new WeakMap<TrainingPod, Socket>();
  http.get('/v1/presence', (request, reply) => {
    const [pod, { socket }] = [podOf(request), request.raw];
    reply.hijack();
    if (pod === undefined) return void socket.destroy();
    const earlier = held.get(pod);
    held.set(pod, socket);
    earlier?.destroy();
    // The server closes other connections when they are silent.
    socket.setTimeout(0);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.once('close', () => {
      if (held.get(pod) === socket) pod.miss(String(request.headers['murmuration-session']));
    });
  });
}
