/** Divides the CPU time of a profile among the stages of a message, and what else validators do. Pure. */
import type { Profile } from './profile.ts';

/**
 * - `message`: grows with the number of messages.
 * - `shared`: is caused by messages and by all other work, in unknown shares.
 * - `round`: grows with the number of rounds, or with time.
 */
export type Kind = 'message' | 'shared' | 'round';

interface Stage {
  readonly name: string;
  readonly kind: Kind;
  readonly matches: RegExp;
}

const stage = (kind: Kind, name: string, matches: RegExp): Stage => ({ name, kind, matches });

/** A call stack belongs to the first stage that matches it. The last one takes the rest, so that all time is accounted for. */
export const STAGES: readonly Stage[] = [
  stage('shared', 'garbage collection', /CollectGarbage|Scaveng|Marking|Sweep|MarkCompact/),
  stage('shared', 'compiling', /^V8Worker|Runtime_Compile|Compiler::|[Bb]aseline::|Deoptimiz/),
  stage('round', 'evaluations, also of received models', /\/evaluator\.ts/),
  stage('round', "AdamW's step", /\/adamw\.ts/),
  stage('round', 'running average', /\/running-average\.ts/),
  stage('round', 'gradients', /^training.*\/ml\/(pretrained|graph|data|learning\/runtime)\//),
  stage('round', 'rest of an update: copies, distances', /update \S+\/core\.ts/),
  stage('message', 'encoding the frame', /message \S+\/core\.ts/),
  stage('message', 'decoding the frame', /\/exchange\/(whole-)?frame\.ts/),
  stage('message', 'guard and merge', /merge \S+\/core\.ts/),
  stage('message', 'calls between threads', /^training.*(JS:|MessagePort|uv__io_poll)|\/lib\/threads\/|\/learner\.ts/),
  // The stacks of onnxruntime end within it, since it has no frame pointers.
  stage('round', 'gradients', /^training/),
  stage(
    'round',
    'reports, checkpoints, timers of other services',
    /^(?!MainThread)|[Rr]eport|libp2p|fastify|_http|fs[/_:]/,
  ),
  stage('message', 'TLS and TCP', /handleWriteReq|^(?!.*JS:).*(uv__stream_io|TLSWrap|aesni|ssl|tls|tcp_)/),
  stage('message', 'envelope and reply', /\/lib\/codec\/|\/protocol\/codecs\.ts/),
  stage(
    'message',
    'requests and channels',
    /\/overlay\/(requests|direct-channels)\/|answer-members|onStreamRead|afterWrite/,
  ),
  stage('message', 'exchange loop: routing, trust, metrics', /\/(exchange-loop|build-loop|build-learning)\./),
  stage('message', 'calls between threads', /MessagePort/),
  stage('round', 'reports, checkpoints, timers of other services', /\/src\/(?!lib\/base|validator\/(wakeup|world))/),
  stage('shared', 'event loop, promises, wake-ups', /^/),
];

/** Milliseconds by the name of the stage. */
export function timesOf(profile: Profile): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const [stack, milliseconds] of profile) {
    const name = STAGES.find(({ matches }) => matches.test(stack))?.name ?? '';
    times.set(name, (times.get(name) ?? 0) + milliseconds);
  }
  return times;
}
