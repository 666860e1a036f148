/** Measures the table of prices.ts. */
import { readBatches, writeBatches } from '../../../src/ml/learning/rounds/task-format.ts';
import { median } from '../../figures.ts';
import type { Workload } from '../workloads.ts';
import { type Counted, countedOf, workOf } from './counted.ts';
import type { Prices } from './prices.ts';
import { measureTransfers, type TaskBytes } from './transfers.ts';

const ROUNDS = 11;
const WORKERS = 8;

export async function measurePrices(workload: Workload): Promise<Prices> {
  using counted = await countedOf(workload, 1);
  const { prices, bytes } = measureComputing(counted);
  const { host, worker } = await measureTransfers(bytes);
  return { ...prices, hostTransfer: host, workerTransfer: worker };
}

function measureComputing(counted: Counted): {
  readonly prices: Omit<Prices, 'hostTransfer' | 'workerTransfer'>;
  readonly bytes: TaskBytes;
} {
  const rounds = Array.from({ length: ROUNDS }, () => measureRound(counted));
  const usual = (pick: (round: (typeof rounds)[number]) => number): number => median(rounds.map(pick));
  const before = counted.tokens.evaluated;
  const evaluatedToken = timed(() => counted.engine.evaluate()).ms / (counted.tokens.evaluated - before);
  return {
    prices: {
      step: usual(({ step }) => step),
      trainedToken: usual(({ trainedToken }) => trainedToken),
      evaluatedToken,
      issue: usual(({ openMs }) => openMs / WORKERS),
      merge: usual(({ closeMs, checkedTokens }) => Math.max(0, closeMs - checkedTokens * evaluatedToken) / WORKERS),
    },
    bytes: {
      start: usual(({ task }) => task.start.length),
      batches: usual(({ task }) => task.batches.length),
      result: usual(({ result }) => result.length),
    },
  };
}

/** The same rows in more steps and in fewer tell the price of a step from that of a token. */
function measureRound({ engine, runner, tokens }: Counted) {
  const opened = timed(() => engine.openRound({ updates: 1, shares: new Array<number>(WORKERS).fill(1) }));
  const [task] = opened.value?.tasks ?? [];
  if (task === undefined) throw new Error('The host has opened no round.');
  const batches = readBatches(task.batches);
  const inSteps = (steps: number) => {
    const changed = { start: task.start, batches: writeBatches({ ...batches, steps }) };
    return { steps, ...timed(() => runner.compute(changed)) };
  };
  const [many, few] = [inSteps(batches.labels.length), inSteps(batches.steps / 2)];
  const step = (many.ms - few.ms) / (many.steps - few.steps);
  const result = few.value;
  engine.update();
  const before = tokens.evaluated;
  const closed = timed(() => engine.closeRound(Array.from({ length: WORKERS }, (_, at) => ({ task: at, result }))));
  return {
    task,
    result,
    step,
    trainedToken: (few.ms - few.steps * step) / workOf(task).tokens,
    openMs: opened.ms,
    closeMs: closed.ms,
    checkedTokens: tokens.evaluated - before,
  };
}

function timed<T>(work: () => T): { readonly value: T; readonly ms: number } {
  const before = process.threadCpuUsage();
  const value = work();
  const { user, system } = process.threadCpuUsage(before);
  return { value, ms: (user + system) / 1000 };
}
