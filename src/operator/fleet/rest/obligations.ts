/** What the validators of a fleet owe to others, and cannot do without pods. Pure. */
import { isServer } from '../../../api/index.ts';
import type { FleetWorld } from '../world.ts';

type Obliged = Pick<FleetWorld, 'fleet' | 'members' | 'network'>;

/** What would be lost if the fleet stopped now, as a sentence; undefined if nothing would. */
export function presentObligation({ fleet, members, network }: Obliged): string | undefined {
  if (network === undefined || members.length === 0 || isServer(fleet.spec.template)) return undefined;
  const { owner, seats = [], chain } = network.spec;
  const seat = seats.find(({ node }) => members.some((member) => member.node.metadata.name === node));
  if (owner !== undefined && seat !== undefined)
    return `${seat.node} is a seat of a joint network, whose other owners may need it for their quorum.`;
  if (chain === undefined) return undefined;
  const known = network.status?.chain;
  if (known === undefined) return 'The chain has not been read, so the validators may have bonds.';
  const job = known.jobs.find(({ phase }) => phase === 'Training' || phase === 'Paused');
  if (job !== undefined) return `The network has taken the paid job ${job.id}.`;
  return (known.bonds?.holdings ?? 0) > 0 ? 'The validators keep results of jobs for a bond.' : undefined;
}

/** The same for sleep, which nobody watches. A job can arrive at any time, so a chain alone is enough. */
export function standingObligation(world: Obliged): string | undefined {
  const hasChain = world.network?.spec.chain !== undefined && !isServer(world.fleet.spec.template);
  return (
    presentObligation(world) ??
    (hasChain ? 'The network has a chain, whose jobs and statements need validators.' : undefined)
  );
}
