import type { DepositStatus, ValidatorNodeStatus } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import { type Address, depositDigest, formatAmount, toHex } from '../../market/chain/index.ts';
import { type ChainCharter, depositIdentity } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import { verifySignature } from '../../network/trust/index.ts';
import { timeText } from '../reconcile/time-text.ts';
import { isAbout } from './deployment.ts';
import { earnedBy } from './earnings.ts';
import type { Followed } from './follower.ts';
import { keyAddress } from './keys.ts';

type Stake = NonNullable<ValidatorNodeStatus['stake']>;
type OnChain = Pick<Stake, 'address' | 'consent' | 'deposit'>;

/** What a validator's network knows of its chain. */
export interface NodeChain {
  /** Undefined if the charter names none. */
  readonly charter: ChainCharter | undefined;
  readonly followed: Followed | undefined;
}

export interface StakeWorld {
  /** Undefined until the operator has read the charter. */
  readonly chain: NodeChain | undefined;
  readonly publicKey: string;
  readonly peerId: string | undefined;
  readonly before: Stake | undefined;
  readonly consent: Report['consent'];
}

/** The fields of `status.stake` that are about the chain. They stay while charter, chain or reports are not known. */
export function stakeOnChain(world: StakeWorld): OnChain {
  const { chain, publicKey } = world;
  const before = world.before?.publicKey === publicKey ? world.before : undefined;
  if (chain === undefined) return present(before ?? {});
  const { charter, followed } = chain;
  if (charter === undefined) return {};
  const address = keyAddress(publicKey);
  const { view } = followed ?? {};
  const isRead =
    followed !== undefined &&
    isAbout(charter, followed.deployment) &&
    (view?.block.number ?? -1) >= (charter.block ?? 0);
  const signatures = [world.consent && toHex(world.consent.signature), before?.consent?.signature];
  return present({
    address,
    consent: signatures.map((one) => consentOf(one, charter, world)).find((one) => one !== undefined),
    deposit: isRead ? depositOf(address, followed) : before?.deposit,
  });
}

const present = ({ address, consent, deposit }: OnChain): OnChain => ({
  ...(address && { address }),
  ...(consent && { consent }),
  ...(deposit && { deposit }),
});

/** Results of earlier checks, since each takes milliseconds. */
const checked = new Map<string, boolean>();
const MAX_CHECKED = 5_000;

/** Undefined unless the signature is for this deployment, identity and withdrawal address. */
function consentOf(
  signature: string | undefined,
  { chainId, stakes, withdrawal: owner }: ChainCharter,
  { publicKey, peerId }: StakeWorld,
): Stake['consent'] {
  if (signature === undefined || owner === undefined || peerId === undefined) return undefined;
  const identity = depositIdentity(peerId);
  const id = [chainId, stakes, owner, identity, publicKey, signature].join();
  const isValid =
    checked.get(id) ??
    verifySignature(
      depositDigest({ chainId, stakes, identity, owner }),
      Buffer.from(signature.slice(2), 'hex'),
      publicKey,
    );
  checked.set(id, isValid);
  dropOldest(checked, MAX_CHECKED);
  return isValid ? { owner, identity, signature } : undefined;
}

function depositOf(address: Address, { view, earnings }: Followed): DepositStatus | undefined {
  const found = view?.keys.find(({ key }) => key === address);
  if (view === undefined || found?.deposit === undefined) return undefined;
  const { state, amount, weight, freeAt } = found.deposit;
  const { decimals } = view.token;
  return {
    ...{ state, amount: formatAmount(amount, decimals), weight, limit: found.limit },
    earned: formatAmount(earnedBy(earnings, address), decimals),
    ...(freeAt > 0 && { freeAt: timeText(freeAt * 1000) }),
  };
}
