/** Summarises a Network. `murmur network status` has the details. Pure. */
import type { JointNetwork } from '../../api/index.ts';

/** The last contact with an owner that is there is younger than this, even with the delays of reports and of the status. */
const RECENT_MS = 40_000;

/** Another owner that our seats have lost, or have not heard from for a while. */
interface SilentOwner {
  readonly name: string;
  /** Milliseconds since the last contact, which the status rounds down to 10 s. */
  readonly silentFor: number;
}

export interface NetworkLine {
  readonly namespace: string;
  readonly name: string;
  /** Our name among the owners. */
  readonly owner: string;
  /** Number of the agreement in force. */
  readonly agreement?: number;
  /** Owners that we are connected to and hear from, and all owners, such as `2/3`. */
  readonly connected?: string;
  readonly silent?: readonly SilentOwner[];
  /** Number of agreements that lack signatures. */
  readonly pending: number;
}

/** @param now unix ms, by the clock of the API server */
export function networkLine({ metadata, spec, status }: JointNetwork, now: number): NetworkLine {
  const silent = (status?.owners ?? []).flatMap(({ name, connected, indirect, blocked, lastContact }) => {
    if (lastContact === undefined || blocked) return [];
    const silentFor = Math.max(0, now - Date.parse(lastContact));
    return (connected > 0 || indirect) && silentFor < RECENT_MS ? [] : { name, silentFor };
  });
  const { owners = [] } = status ?? {};
  // A connection to a machine that has lost its power stays open for a while.
  const present = owners.filter(
    ({ name, connected, indirect }) => (connected > 0 || indirect) && !silent.some((one) => one.name === name),
  );
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    owner: spec.owner,
    ...(status?.agreement && { agreement: status.agreement.number, connected: `${present.length}/${owners.length}` }),
    ...(silent.length > 0 && { silent }),
    pending: status?.pendingCount ?? 0,
  };
}
