import { join } from 'node:path';
import { median, row } from '../figures.ts';
import type { Fleet, RunningValidator } from '../learning/processes/fleet.ts';
import { CpuQuota } from '../models/cpu-quota.ts';
import { complete, MOUNTED, reportedByAll } from '../models/stage.ts';
import { gapsOf, streamCompletion, type Token } from '../models/stream.ts';
import { samplesOf, sum } from '../operator/parse-metrics.ts';
import { ONE_EACH, type Result, type Setting, STAGES, startStaged, startWhole, validatorOf } from './setting.ts';

/** With a prefix cache, all requests for one prompt would be routed to one driver. */
const SPEC = { task: 'generation', architecture: { pretrained: MOUNTED }, serving: { prefixCache: false } };
const PROMPT = 'Once upon a time, there was a small bird that';
const TURNS = 5;
const DELAY_MS = 20;
/** The driver holds the first stage, and a token goes to each other one and back. */
const DELAYS_MS = 2 * (STAGES - 1) * DELAY_MS;
const CLIENTS = 3 * STAGES;
export const KILLED_AFTER = 10;

/** Streams a greedy completion. @param onToken gets the number of tokens so far */
async function stream(
  { url }: RunningValidator,
  { tokens: max_tokens, signal }: Setting,
  onToken?: (count: number) => Promise<void>,
): Promise<readonly Token[]> {
  return (await streamCompletion(url, { prompt: PROMPT, max_tokens, temperature: 0 }, signal, onToken)).tokens;
}

const meanGapOf = (tokens: readonly Token[]): number => gapsOf(tokens).reduce((a, b) => a + b, 0) / (tokens.length - 1);

/** Measures answers. The parts share two fleets, which are started when they are first needed. */
export class Answers implements AsyncDisposable {
  readonly #setting: Setting;
  readonly #stack = new AsyncDisposableStack();
  #whole: Promise<Fleet> | undefined;
  #staged: Promise<Fleet> | undefined;

  constructor(setting: Setting) {
    this.#setting = setting;
  }

  async one(): Promise<readonly Result[]> {
    const fleets = await Promise.all([this.#wholeFleet(), this.#stagedFleet()]);
    const rates: [number[], number[]] = [[], []];
    for (let turn = 0; turn < TURNS; turn++)
      for (const [at, fleet] of fleets.entries())
        rates[at]?.push(1000 / meanGapOf(await stream(validatorOf(fleet), this.#setting)));
    const whole = { name: 'one validator', value: median(rates[0]) };
    return [row('one request', median(rates[1]), 'tokens/s', `median of ${TURNS} answers`, whole)];
  }

  async many(): Promise<readonly Result[]> {
    const [whole, staged] = await Promise.all([this.#wholeFleet(), this.#stagedFleet()]);
    const [alone, together] = [await this.#load(whole), await this.#load(staged)];
    const detail = `${CLIENTS} clients; used ${together.share.toFixed(2)} and ${alone.share.toFixed(2)} of a core each`;
    return [row('many requests', together.rate, 'tokens/s', detail, { name: 'one validator', value: alone.rate })];
  }

  async killed(): Promise<readonly Result[]> {
    const setting = this.#setting;
    const expected = await stream(validatorOf(await this.#wholeFleet()), setting);
    await using fleet = await startStaged(setting, SPEC, [[0], [1, 3], [2]]);
    await reportedByAll(fleet, setting.signal, ({ stages }) => stages?.[0]);
    await complete(validatorOf(fleet), setting.signal);
    const holders = [validatorOf(fleet, 1), validatorOf(fleet, 3)];
    const callsOf = () => Promise.all(holders.map(async (one) => (await computed(one)).calls));
    const before = await callsOf();
    const found = await stream(validatorOf(fleet), setting, async (count) => {
      if (count !== KILLED_AFTER) return;
      const calls = (await callsOf()).map((now, at) => now - (before[at] ?? 0));
      holders[calls.indexOf(Math.max(...calls))]?.process.kill('SIGKILL');
    });
    if (sum(samplesOf(await metricsOf(validatorOf(fleet)), 'murmuration_stage_failovers_total')) === 0)
      throw new Error('The answer ended before its holder was killed. Raise --tokens.');
    const length = Math.max(found.length, expected.length);
    const others = Array.from({ length }).filter((_, at) => found[at]?.text !== expected[at]?.text).length;
    return [
      row('other tokens after a kill', others, `of ${length}`, 'compared with one validator'),
      row('pause after a kill', Math.max(...gapsOf(found)) / 1000, 's', 'longest time between two tokens'),
    ];
  }

  /** The delays stay, so call it after `one` and `many`. */
  async delayed(): Promise<readonly Result[]> {
    const fleet = await this.#stagedFleet();
    for (const { process } of fleet.validators) process.kill('SIGUSR2');
    await complete(validatorOf(fleet), this.#setting.signal);
    const totals = () => Promise.all(fleet.validators.map(computed));
    const [before, gaps] = [await totals(), [] as number[]];
    for (let turn = 0; turn < TURNS; turn++) gaps.push(meanGapOf(await stream(validatorOf(fleet), this.#setting)));
    const computing = (await totals()).reduce(
      (all, { ms, calls }, at) => all + (ms - (before[at]?.ms ?? 0)) / (calls - (before[at]?.calls ?? 0)),
      0,
    );
    const token = gaps.reduce((a, b) => a + b) / TURNS;
    const detail = `a token takes ${token.toFixed(0)} ms, with ${computing.toFixed(0)} ms of computing`;
    return [row('cost of delays', (token - computing) / DELAYS_MS, `times ${DELAYS_MS} ms`, detail)];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  async #load({ validators }: Fleet): Promise<{ readonly rate: number; readonly share: number }> {
    const processes = validators.map(({ process }) => process);
    using quota = new CpuQuota(processes, this.#setting.share);
    const started = performance.now();
    const drivers = Array.from({ length: CLIENTS }, (_, at) => validators[at % validators.length] ?? []).flat();
    const tokens = await Promise.all(drivers.map((driver) => stream(driver, this.#setting)));
    return { rate: (1000 * tokens.flat().length) / (performance.now() - started), share: quota.usedShare };
  }

  #wholeFleet(): Promise<Fleet> {
    this.#whole ??= this.#warm(startWhole(this.#setting, SPEC));
    return this.#whole;
  }

  #stagedFleet(): Promise<Fleet> {
    const script = () => [join(import.meta.dirname, 'delayed-validator.ts'), String(DELAY_MS)] as const;
    this.#staged ??= this.#warm(startStaged(this.#setting, SPEC, ONE_EACH, { script }));
    return this.#staged;
  }

  async #warm(starting: Promise<Fleet>): Promise<Fleet> {
    const fleet = this.#stack.use(await starting);
    for (const validator of fleet.validators) await complete(validator, this.#setting.signal);
    return fleet;
  }
}

const metricsOf = async ({ url }: RunningValidator): Promise<string> => (await fetch(`${url}/metrics`)).text();

/** The single tokens that a holder has computed, and their total time. */
async function computed(holder: RunningValidator): Promise<{ readonly calls: number; readonly ms: number }> {
  const text = await metricsOf(holder);
  const total = (suffix: string): number =>
    sum(
      samplesOf(text, `murmuration_stage_compute_seconds_${suffix}`).filter(({ labels }) => labels.call === 'continue'),
    );
  return { calls: total('count'), ms: 1000 * total('sum') };
}
