import type { Feature } from '../context/feature.ts';
import { jobModelPart, jobsPart } from '../jobs/parts.ts';
import { networkIdOf, networkKey } from '../objects/network-key.ts';
import { keysOf, lookup } from '../watch/watched.ts';
import { chainPart } from './charter.ts';
import { depositEvents } from './events.ts';
import type { ChainDependencies } from './followers.ts';
import { depositMetrics } from './metrics.ts';
import { readJobs } from './read-jobs.ts';
import { readChainUse } from './read-use.ts';
import { stakeOnChain } from './stake-status.ts';

/** The chain and its jobs: brings deposits and jobs into the charter, and shows the deposits of ValidatorNodes. */
export function chainFeature(deps: ChainDependencies): Feature {
  const { chains, chartered, reports, metrics } = deps;
  metrics.addNodeSeries(depositMetrics(metrics.gauges));
  return {
    register(manager) {
      manager.addTask({ name: 'chains', run: (term) => chains.run(term) });
      chains.news.subscribe(({ namespace, name }) => {
        reports.networks.wake(networkKey(namespace, name));
        for (const key of keysOf(lookup.nodesOf(manager.caches, namespace, name))) reports.nodes.wake(key);
      });
    },
    async charter(stores, key, authority) {
      const nodes = lookup.nodesOf(stores, key.namespace, key.name);
      const used = await readChainUse(stores, deps, authority, key.namespace, key.name);
      if (used.use.isNameUnknown) return 'wait';
      const jobs = readJobs(stores, key, used, deps.now());
      return [chainPart({ ...used, nodes, work: jobs?.work, starts: jobs?.starts }), jobsPart(jobs)];
    },
    model: { part: (_, model) => jobModelPart(model, chartered.charterOf(networkIdOf(model))) },
    node: {
      status(status, { node, received }) {
        if (status.stake?.publicKey === undefined) return status;
        const charter = chartered.charterOf(networkIdOf(node));
        const onChain = stakeOnChain({
          chain: charter && { charter: charter.chain, followed: chains.stateOf(networkIdOf(node)) },
          publicKey: status.stake.publicKey,
          peerId: node.status?.peerId,
          before: node.status?.stake,
          consent: received?.report.consent,
        });
        return { ...status, stake: { ...status.stake, ...onChain } };
      },
      events: depositEvents,
    },
  };
}
