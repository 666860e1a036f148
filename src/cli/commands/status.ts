import { withConnection } from '../../client/cluster/connection.ts';
import { operatorAwayError } from '../../client/cluster/wait-notes.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import { readFleets } from '../fleet/read.ts';
import type { Io } from '../io.ts';
import { fleetText } from '../render/fleet.ts';
import { printJson } from '../render/json.ts';

/** Prints the state of the fleets and models in a namespace once. @throws CommandError after that, if the operator is away */
export async function status(flags: ClusterFlags & OutputFlags, io: Io): Promise<void> {
  const { state, where } = await withConnection(flags, io, async (connection) => ({
    state: await readFleets(connection, io.now, io.signal),
    where: connection.where,
  }));
  if (flags.output === 'json') printJson(io.out, 'FleetState', state);
  else io.out.write(`${fleetText(state, io.out.columns ?? Number.POSITIVE_INFINITY).join('\n')}\n`);
  if (state.operatorAway !== undefined) throw operatorAwayError(state.operatorAway, where);
}
