import { availableParallelism } from 'node:os';
import { median, round, row } from '../figures.ts';
import { type Engine, type LibtorrentSetting, libtorrent, ours } from './engines.ts';
import type { Row } from './figures.ts';
import { formatMeasures, type Measures, measure, slowest } from './measures.ts';
import { type Part, swarm } from './run-swarm.ts';
import { boundMs, crowd, leavers, liars, pair, type Size, slow, staggered } from './scenarios.ts';

export interface RaceOptions {
  readonly rounds: number;
  readonly libtorrent: readonly LibtorrentSetting[];
  /** Folder for the files of the peers. */
  readonly folder: string;
  readonly progress: (line: string) => void;
}

type Results = ReadonlyMap<Engine, readonly Measures[]>;

const PAIR_LIMIT_MS = 300_000;

/** Runs the scenarios with all programs in turn. Figures are medians of all rounds. */
export class Race {
  readonly #init: RaceOptions;
  readonly #ours = ours();
  #engines: readonly Engine[] | undefined;
  /** Results without disturbances, by size, for comparison. */
  readonly #undisturbed = new Map<string, readonly Measures[]>();

  constructor(init: RaceOptions) {
    this.#init = init;
  }

  /** All peers start at once, ours and libtorrent. */
  async crowd16(size: Size): Promise<readonly Row[]> {
    const { mine, best } = await this.#crowd(size);
    const bestMs = boundMs(size);
    const eff = efficiency(size, median);
    const worst = efficiency(size, slowest);
    const beside = (of: (measures: readonly Measures[]) => number) => best && { name: best.name, value: of(best.all) };
    const each = (of: (one: Measures) => number) => (all: readonly Measures[]) => median(all.map(of));
    const figure = (name: Row['name'], unit: string, of: (all: readonly Measures[]) => number, detail: string): Row =>
      row(name, of(mine), unit, detail, beside(of));
    const times = (of: (one: Measures) => number) => mine.map((one) => (of(one) / 1000).toFixed(1)).join(' ');
    const least = `T* ${(bestMs / 1000).toFixed(2)} s`;
    return [
      figure('eff_median_16', 'T*/T', eff, `${least}; ${times(({ times: t }) => median(t))} s`),
      figure('eff_slowest_16', 'T*/T', worst, `${least}; ${times(({ times: t }) => slowest(t))} s`),
      ...(best === undefined
        ? []
        : [
            {
              name: 'eff_vs_libtorrent_16',
              value: round(eff(mine) / eff(best.all)),
              unit: 'ratio',
              peer: best.name,
              peerValue: round(eff(best.all)),
              ratio: round(eff(mine) / eff(best.all)),
              detail: best.field,
            } as const,
          ]),
      figure(
        'seed_egress_16',
        'F',
        each((one) => one.seedEgress),
        'bytes of blocks that the seed sent',
      ),
      figure(
        'duplicates_pct_16',
        '%',
        each((one) => one.wastedPct),
        'of what arrived; wrong bytes too',
      ),
      figure(
        'cpu_ms_per_mb_16',
        'ms/MB',
        each((one) => one.cpuMsPerMb),
        `all processes, both ends, on ${availableParallelism()} cores; RSS at most ${Math.max(...mine.map(({ maxRssMb }) => maxRssMb)).toFixed(0)} MB` +
          `, event loop late at most ${Math.max(...mine.map(({ loopMs }) => loopMs?.max ?? 0)).toFixed(0)} ms`,
      ),
    ];
  }

  async crowd8(size: Size): Promise<readonly Row[]> {
    const { mine, best } = await this.#crowd(size);
    const eff = efficiency(size, median);
    const detail = `T* ${(boundMs(size) / 1000).toFixed(2)} s; slowest ${efficiency(size, slowest)(mine).toFixed(3)}`;
    return [row('eff_median_8', eff(mine), 'T*/T', detail, best && { name: best.name, value: eff(best.all) })];
  }

  async staggered16(size: Size): Promise<readonly Row[]> {
    const bestMs = boundMs(size);
    const mine = await this.#rounds('staggered joins', size, staggered(size));
    const eff = efficiency(size, median)(mine);
    const everyS = (bestMs / size.peers / 1000).toFixed(2);
    return [row('eff_median_staggered_16', eff, 'T*/T', `from its own start, one every ${everyS} s`)];
  }

  async leavers16(size: Size): Promise<readonly Row[]> {
    const bestMs = boundMs(size);
    const parts = leavers(size);
    const mine = await this.#rounds('leavers', size, parts);
    const gone = parts.filter(({ leaveMs }) => leaveMs !== undefined).length;
    const eff = efficiency(size, median)(mine);
    const worst = efficiency(size, slowest)(mine);
    const detail = `${gone} of ${parts.length} leave at ${(bestMs / 2000).toFixed(1)} s; slowest of the others ${worst.toFixed(3)}`;
    return [row('eff_median_leavers_16', eff, 'T*/T', detail)];
  }

  async slow16(size: Size): Promise<readonly Row[]> {
    const mine = await this.#rounds('slow peers', size, slow(size));
    const eff = efficiency(size, median)(mine);
    return [
      row('eff_median_slow_16', eff, 'T*/T', 'of the fast ones'),
      await this.#cost('slow_peers_cost_pct', size, mine),
    ];
  }

  /** All peers start at once, with latency between them. */
  async far16(size: Size, delayMs: number): Promise<readonly Row[]> {
    const shape = { ...shapeOf(size, crowd(size)), delayMs };
    const results = await this.#turns('far apart', this.#all(), shape);
    const eff = efficiency(size, median);
    const best = bestOf(results, this.#ours, eff);
    const detail = `${delayMs} ms from one to another`;
    const beside = best && { name: best.name, value: eff(best.all) };
    return [row('eff_median_far_16', eff(results.get(this.#ours) ?? []), 'T*/T', detail, beside)];
  }

  async liars16(size: Size): Promise<readonly Row[]> {
    return [await this.#cost('liars_cost_pct', size, await this.#rounds('liars', size, liars(size)))];
  }

  /** Two peers without a rate limit. */
  async pair(mib: number, chunkKib: number): Promise<readonly Row[]> {
    const shape = { mib, chunkKib, parts: pair, mbit: undefined, bestMs: undefined, limitMs: PAIR_LIMIT_MS };
    const results = await this.#turns('pair', this.#all(), shape);
    const rate = (all: readonly Measures[]): number => (mib * 2 ** 20) / 1e6 / (median(all.map(slowestOf)) / 1000);
    const best = bestOf(results, this.#ours, (all) => rate(all));
    const mine = results.get(this.#ours) ?? [];
    const detail = `${mib} MiB in chunks of ${chunkKib} KiB; from the order until all is hashed and on disk`;
    const figure = (name: Row['name'], unit: string, of: (one: Measures) => number, words: string): Row =>
      row(name, median(mine.map(of)), unit, words, best && { name: best.name, value: median(best.all.map(of)) });
    const peak = (side: 'seed' | 'receiver'): string =>
      `above idle; peak RSS ${median(mine.map((one) => one[side].maxRssMb)).toFixed(0)} MB`;
    return [
      row('pair_mb_s', rate(mine), 'MB/s', detail, best && { name: best.name, value: rate(best.all) }),
      figure('pair_sender_cpu', 's/GB', ({ seed }) => seed.cpuSPerGb, 'all threads, user and system'),
      figure('pair_receiver_cpu', 's/GB', ({ receiver }) => receiver.cpuSPerGb, 'all threads, user and system'),
      figure('pair_sender_mb', 'MB', ({ seed }) => seed.aboveIdleMb, peak('seed')),
      figure('pair_receiver_mb', 'MB', ({ receiver }) => receiver.aboveIdleMb, peak('receiver')),
    ];
  }

  /** One fast peer serves slow ones. Measures memory and the delay of the event loop. */
  async serve(size: Size, serverMbit: number): Promise<readonly Row[]> {
    const shape = { ...shapeOf(size, crowd(size)), seedMbit: serverMbit, bestMs: undefined };
    const mine = (await this.#turns('a server', [this.#ours], shape)).get(this.#ours) ?? [];
    const each = (of: (one: Measures) => number): number => median(mine.map(of));
    const detail = `${size.peers} peers at ${size.mbit} Mbit/s, the server at ${serverMbit}; of the worst of all processes`;
    return [
      row(
        'serve_above_idle_mb',
        each((one) => one.aboveIdleMb),
        'MB',
        detail,
      ),
      row(
        'serve_loop_p99_ms',
        each((one) => one.loopMs?.p99 ?? 0),
        'ms',
        detail,
      ),
    ];
  }

  /** How much longer the median peer took than without disturbances. */
  async #cost(name: 'slow_peers_cost_pct' | 'liars_cost_pct', size: Size, mine: readonly Measures[]): Promise<Row> {
    const without = await this.#without(size);
    const ms = (all: readonly Measures[]): number => median(all.map(({ times }) => median(times)));
    const detail = `median ${(ms(mine) / 1000).toFixed(2)} s against ${(ms(without) / 1000).toFixed(2)} s`;
    return row(name, 100 * (ms(mine) / ms(without) - 1), '%', detail);
  }

  async #without(size: Size): Promise<readonly Measures[]> {
    const known = this.#undisturbed.get(keyOf(size));
    if (known !== undefined) return known;
    const mine = await this.#rounds('flash crowd', size, crowd(size));
    this.#undisturbed.set(keyOf(size), mine);
    return mine;
  }

  async #crowd(size: Size) {
    const results = await this.#turns('flash crowd', this.#all(), shapeOf(size, crowd(size)));
    const mine = results.get(this.#ours) ?? [];
    this.#undisturbed.set(keyOf(size), mine);
    return { mine, best: bestOf(results, this.#ours, (all) => 1 / median(all.map(({ times }) => median(times)))) };
  }

  /** Runs all rounds with our peers only. */
  async #rounds(what: string, size: Size, parts: readonly Part[]): Promise<readonly Measures[]> {
    const results = await this.#turns(what, [this.#ours], shapeOf(size, parts));
    return results.get(this.#ours) ?? [];
  }

  async #turns(what: string, engines: readonly Engine[], shape: Shape): Promise<Results> {
    const { rounds, folder, progress } = this.#init;
    const results = new Map<Engine, Measures[]>();
    for (let turn = 1; turn <= rounds; turn += 1) {
      for (const engine of engines) {
        progress(`  ${what}, round ${turn} of ${rounds}, ${engine.name}`);
        try {
          const outcome = await swarm(
            {
              engine,
              seedRate: shape.seedMbit ?? shape.mbit,
              parts: shape.parts,
              bytes: shape.mib * 2 ** 20,
              chunkBytes: shape.chunkKib * 2 ** 10,
              delayMs: shape.delayMs ?? 0,
              limitMs: shape.limitMs,
              folder,
            },
            (line) => progress(`    ${line}`),
          );
          const measures = measure(outcome, shape.mbit);
          progress(`  ${engine.name}: ${formatMeasures(measures, shape.bestMs)}`);
          results.set(engine, [...(results.get(engine) ?? []), measures]);
        } catch (error) {
          // Continue if libtorrent fails.
          if (engine === this.#ours) throw error;
          process.exitCode = 1;
          progress(`  ${engine.name} failed: ${String(error)}`);
        }
      }
    }
    return results;
  }

  #all(): readonly Engine[] {
    this.#engines ??= [this.#ours, ...this.#init.libtorrent.map(libtorrent)];
    return this.#engines;
  }
}

interface Shape {
  readonly mib: number;
  readonly chunkKib: number;
  readonly mbit: number | undefined;
  /** Uplink of the seed, if different. */
  readonly seedMbit?: number;
  readonly parts: readonly Part[];
  /** One-way latency between peers. Default: 0. */
  readonly delayMs?: number;
  readonly bestMs: number | undefined;
  readonly limitMs: number;
}

function shapeOf(size: Size, parts: readonly Part[]): Shape {
  const bestMs = boundMs(size);
  return { ...size, parts, bestMs, limitMs: 60_000 + 10 * bestMs };
}

/** The best result of the other programs. @param score higher is better */
function bestOf(results: Results, mine: Engine, score: (all: readonly Measures[]) => number) {
  const field = [...results]
    .filter(([engine]) => engine !== mine)
    .map(([{ name }, all]) => ({ name, all, score: score(all) }))
    .sort((a, b) => b.score - a.score);
  const [first] = field;
  if (first === undefined) return undefined;
  const words = field.map(({ name, score: s }) => `${name} ${(s / first.score).toFixed(2)}`).join(', ');
  return { name: first.name, all: first.all, field: `the best of: ${words}` };
}

/** The efficiency (T* divided by the time) of the median or slowest peer, as the median of all rounds. */
const efficiency =
  (size: Size, of: (times: readonly number[]) => number) =>
  (rounds: readonly Measures[]): number =>
    median(rounds.map(({ times }) => boundMs(size) / of(times)));

const keyOf = (size: Size): string => JSON.stringify(size);
const slowestOf = ({ times }: Measures): number => slowest(times);
