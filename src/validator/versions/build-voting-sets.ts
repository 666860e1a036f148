import path from 'node:path';
import type { ValidatorContext } from '../context/context.ts';
import type { Service } from '../service.ts';
import { VotingSets } from './voting-sets.ts';

export type VotingSetsComponents = Pick<
  ValidatorContext,
  'options' | 'world' | 'log' | 'overlay' | 'charter' | 'roster' | 'topology'
>;

/** Reads the voting sets that are on the volume. Cleanup is registered in `opened`. */
export async function openVotingSets(
  components: VotingSetsComponents,
  opened: AsyncDisposableStack,
): Promise<VotingSets> {
  const { options, world, log, overlay, charter, roster, topology } = components;
  const votingSets = await VotingSets.open({
    overlay,
    charter,
    validators: () => topology().voters(),
    isOutsider: roster.isOutsider,
    folder: path.join(options.stateDir, 'voting-sets'),
    mounted: path.dirname(options.charter),
    disk: world.disk,
    monotonic: world.monotonic,
    random: world.random,
    log,
  });
  opened.defer(() => votingSets.idle());
  return votingSets;
}

export const votingSetsService = (votingSets: VotingSets): Service => ({
  onCharter: (charter) => votingSets.follow(charter),
});
