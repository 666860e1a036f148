import type { Sign } from '../../ml/serving/index.ts';
import { type Receipt, signReceipt } from '../../network/audit/index.ts';
import { type Charter, type Identity, wireName } from '../../network/membership/index.ts';

/** What the receipts of a validator must name to count as evidence; undefined if the charter does not have it. */
export function signerIn(
  charter: Charter | undefined,
  peer: string,
): Pick<Receipt, 'network' | 'stakeKey'> | undefined {
  const member = charter?.members.find(({ peerId, role }) => peerId === peer && role === 'validator');
  return charter && member && { network: wireName(charter), stakeKey: member.stakeKey };
}

export const signingAs =
  (identity: Identity, charter: () => Charter | undefined): Sign =>
  (what) => {
    const validator = identity.peerId;
    const signer = signerIn(charter(), validator);
    return signer && signReceipt({ v: 1, ...signer, validator, ...what }, identity);
  };
