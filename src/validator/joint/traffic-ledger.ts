import path from 'node:path';
import { Counter, type Registry } from 'prom-client';
import { z } from 'zod';
import { sumTraffic, TRAFFIC_PATH, TrafficLedger } from '../../api/index.ts';
import { readIfThere, replaceFile } from '../../lib/disk/index.ts';
import type { TrafficMeter } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { step, VOLUME_FIX } from '../context/start-error.ts';
import type { Service } from '../service.ts';

/** A kill loses the counts of at most this time. */
const SAVE_EVERY_MS = 2_000;

/** `isOpen` is false only after a clean stop. */
const Saved = z.object({ ledgers: z.array(TrafficLedger.extend({ isOpen: z.boolean() })) });
type Saved = z.output<typeof Saved>;

export interface TrafficComponents extends Pick<ValidatorContext, 'problems' | 'log'> {
  readonly traffic: TrafficMeter;
  readonly isSeat: () => boolean;
  readonly options: Pick<ValidatorContext['options'], 'stateDir'>;
  readonly world: Pick<ValidatorContext['world'], 'disk' | 'now' | 'sleep'>;
  readonly metrics: Pick<ValidatorContext['metrics'], 'registry'>;
}

export const trafficMetric = (registry: Registry): Counter<'owner' | 'direction'> =>
  new Counter({
    name: 'murmuration_joint_bytes_total',
    help: 'Bytes of the sockets between this seat and the seats of another owner, by direction: sent or received.',
    labelNames: ['owner', 'direction'] as const,
    registers: [registry],
  });

/** Keeps on the volume what a seat has exchanged with other owners. A validator that never was a seat writes nothing. */
export function buildTrafficLedger(components: TrafficComponents): Service {
  const { traffic, problems, world, log, options, metrics } = components;
  const file = path.join(options.stateDir, 'traffic.json');
  /** Without the counts of this process. */
  const earlier = new Map<string, TrafficLedger>();
  /** The ledgers to which this process adds. */
  const open = new Set<string>();
  const begun = Promise.withResolvers<unknown>();
  let written = JSON.stringify({ ledgers: [] });

  const begin = (id: string): void => {
    open.add(id);
    begun.resolve(id);
    if (!earlier.has(id))
      earlier.set(id, { id, since: new Date(world.now()).toISOString(), uncleanStops: 0, entries: [] });
  };
  const ledgers = (): TrafficLedger[] =>
    [...earlier.values()].map((one) => ({ ...one, entries: sumTraffic([...one.entries, ...traffic.entries(one.id)]) }));
  const save = async (isRunning: boolean): Promise<void> => {
    const saved: Saved = { ledgers: ledgers().map((one) => ({ ...one, isOpen: isRunning && open.has(one.id) })) };
    const text = JSON.stringify(saved);
    if (text === written) return;
    if (await problems.writing('traffic', () => replaceFile(world.disk, file, Buffer.from(text)))) written = text;
  };
  const parse = (bytes: Uint8Array): Saved['ledgers'] => {
    try {
      return Saved.parse(JSON.parse(Buffer.from(bytes).toString())).ledgers;
    } catch (error) {
      log.warn({ err: error, file }, 'the saved traffic cannot be read; counting from now on');
      return [];
    }
  };
  // Not a repeated loop, whose pauses are longer while the validator is idle.
  const keepSaving = async (until: AbortSignal): Promise<void> => {
    until.addEventListener('abort', begun.resolve, { once: true });
    await begun.promise;
    while (!until.aborted) {
      await save(true).catch((error: unknown) => log.error({ err: error }, 'could not save the traffic; trying again'));
      await world.sleep(SAVE_EVERY_MS, until).catch(() => undefined); // aborted
    }
  };
  const counter = trafficMetric(metrics.registry);
  return {
    async start() {
      const bytes = await step(`read ${file}`, VOLUME_FIX, () => readIfThere(world.disk, file));
      for (const { isOpen, ...ledger } of bytes === undefined ? [] : parse(bytes))
        earlier.set(ledger.id, { ...ledger, uncleanStops: ledger.uncleanStops + Number(isOpen) });
    },
    onCharter({ joint }) {
      if (joint !== undefined && components.isSeat()) begin(joint.id);
    },
    loops: [{ what: 'save the traffic', run: keepSaving }],
    stop: async () => (open.size > 0 ? save(false) : undefined),
    routes: (http) => void http.get(TRAFFIC_PATH, async () => ({ ledgers: ledgers() })),
    refreshMetrics() {
      counter.reset();
      for (const { owner, sentBytes, receivedBytes } of traffic.ids().flatMap((id) => traffic.entries(id))) {
        counter.inc({ owner, direction: 'sent' }, sentBytes);
        counter.inc({ owner, direction: 'received' }, receivedBytes);
      }
    },
  };
}
