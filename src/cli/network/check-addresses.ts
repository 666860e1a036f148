/** Refuses an agreement whose owners could not reach each other. Pure. See ADR 137. */
import { failed } from '../../client/errors.ts';
import type { Agreement } from '../../network/joint/index.ts';

type Parties = Pick<Agreement, 'owners'>;

const NEW_CARD = 'a new card from `murmur network init` with --expose or --address';

/**
 * A successor may keep a fault of the agreement in force. Its owners may have worked around it with `spec.addresses`, and must remain able
 * to change other things.
 * @throws CommandError
 */
export function checkAddresses(agreement: Parties, current: Parties | undefined): void {
  const dialling = diallingOwners(agreement);
  if (dialling.length < 2) return;
  const before = current === undefined ? [] : diallingOwners(current);
  if (dialling.length === agreement.owners.length && before.length !== current?.owners.length) {
    throw failed(
      'No owner of this agreement has an address, so none could connect to another.',
      `One of them needs ${NEW_CARD}. Propose again with it.`,
    );
  }
}

const diallingOwners = ({ owners }: Parties): readonly string[] =>
  owners.flatMap(({ owner, seats }) => (seats.every(({ addresses }) => addresses.length === 0) ? owner : []));
