/** Refuses an agreement whose owners could not reach each other as its models need. Pure. See ADR 137. */
import { hasCommonRounds, ModelSpec } from '../../api/index.ts';
import { failed } from '../../client/errors.ts';
import { type AgreedModel, type Agreement, fromAgreed } from '../../network/joint/index.ts';

type Parties = Pick<Agreement, 'owners' | 'models'>;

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
  const haveDialled = dialling.every((owner) => before.includes(owner));
  const kept = haveDialled ? (current?.models ?? []).filter(needsAllConnections) : [];
  const model = agreement.models.find((one) => needsAllConnections(one) && !kept.some(({ uid }) => uid === one.uid));
  if (model === undefined) return;
  throw failed(
    `The owners ${dialling.join(', ')} only dial out, but the code of model ${model.name} needs a connection between every two owners.`,
    `Set learning.commonRounds: {} in the Model, and propose again. Otherwise all but one of them need ${NEW_CARD}.`,
  );
}

const diallingOwners = ({ owners }: Parties): readonly string[] =>
  owners.flatMap(({ owner, seats }) => (seats.every(({ addresses }) => addresses.length === 0) ? owner : []));

/** Without common rounds, nobody passes on the weights of code, so owners would compute different averages. */
function needsAllConnections(model: AgreedModel): boolean {
  const spec = ModelSpec.safeParse(fromAgreed(model.spec)).data;
  return spec?.code !== undefined && !hasCommonRounds(spec);
}
