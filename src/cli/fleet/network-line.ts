/** Summarises a Network. `murmur network status` has the details. Pure. */
import type { JointNetwork } from '../../api/index.ts';

export interface NetworkLine {
  readonly namespace: string;
  readonly name: string;
  /** Our name among the owners. */
  readonly owner: string;
  /** Number of the agreement in force. */
  readonly agreement?: number;
  /** Owners that we hear from and all owners, such as `2/3`. */
  readonly connected?: string;
  /** Number of agreements that lack signatures. */
  readonly pending: number;
}

export const networkLine = ({ metadata, spec, status }: JointNetwork): NetworkLine => ({
  namespace: metadata.namespace ?? '',
  name: metadata.name,
  owner: spec.owner,
  ...(status?.agreement && { agreement: status.agreement.number, connected: status.connected ?? '' }),
  pending: status?.pendingCount ?? 0,
});
