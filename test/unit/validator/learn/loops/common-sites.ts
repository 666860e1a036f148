import { Simulation } from '../common-rounds/simulation.ts';
import type { Outcome, SitesOptions } from './sites.ts';

/** `runSites` for common rounds, which have messages and files of their own. */
export async function runCommonSites(options: SitesOptions = {}): Promise<Outcome> {
  const { step = 0.1, rows = [100, 100, 100, 100], stopAtMs = 7000, pauseAtMs = stopAtMs + 10_000 } = options;
  const simulation = new Simulation(rows.length, { rounds: 60 });
  const { clock, nodes, begunAt } = simulation;
  simulation.delayMs = () => 1;
  for (const [at, node] of nodes.entries()) {
    Object.assign(node, { step, rows: rows[at] });
    node.options = {
      isPaused: () => clock.now >= pauseAtMs,
      isConvicted: (peer) => peer === '3' && options.isConvicted === true,
    };
    clock.at(stopAtMs, () => node.stop());
  }
  simulation.start(...nodes);
  await simulation.until(() => false, stopAtMs + 2000);
  const steps = rows.map((_, at) => nodes[0]!.weights[at]! / step);
  return { steps, updates: begunAt.length / rows.length, lastUpdateAtMs: Math.max(...begunAt) };
}
