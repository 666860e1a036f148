/** Keeps our invitation with the Network, to repeat it and to compare the answer with it. */
import { ANNOTATIONS, TrainingSpec, withValue } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { failed } from '../../client/errors.ts';
import { deepEqual } from '../../lib/base/index.ts';
import {
  type AgreedModel,
  type Agreement,
  decodeInvitation,
  type Invitation,
  printable,
} from '../../network/joint/index.ts';
import { type JointNetwork, NetworkKind, readNetwork } from './joint-network.ts';
import { changesOf } from './review.ts';

function invitedModel({ object }: JointNetwork): AgreedModel | undefined {
  const text = object.metadata.annotations?.[ANNOTATIONS.invitation];
  return text === undefined ? undefined : decodeInvitation(text).model;
}

/** @returns the invitation to send. An unchanged model keeps its uid, since the other owner may have signed it. */
export async function recordInvitation(connection: Connection, { card, model }: Invitation): Promise<Invitation> {
  const { client, namespace } = connection;
  const earlier = invitedModel(await readNetwork(connection, model.name));
  const invitation = { card, model: earlier !== undefined && deepEqual(earlier.spec, model.spec) ? earlier : model };
  const metadata = { annotations: { [ANNOTATIONS.invitation]: JSON.stringify(invitation) } };
  await client.patch(NetworkKind, { namespace, name: model.name }, { metadata }, { fieldManager: 'murmur' });
  return invitation;
}

/** @throws CommandError if a first agreement adds more to our invitation than one equal owner, its categories and its classes */
export function checkAnswer(network: JointNetwork, agreement: Agreement): void {
  const invited = invitedModel(network);
  if (invited === undefined || agreement.number > 1) return;
  const schemaOf = (model?: AgreedModel) => TrainingSpec.safeParse(model?.spec).data?.data.schema;
  const columnsOf = (model?: AgreedModel) => schemaOf(model)?.columns;
  const answered = columnsOf(agreement.models[0]);
  const columns = columnsOf(invited)?.map(({ categories, ...column }, at) => ({
    ...column,
    ...(categories && { categories: [...categories, ...(answered?.[at]?.categories ?? []).slice(categories.length)] }),
  }));
  const wider = columns === undefined ? invited.spec : withValue(invited.spec, 'data.schema.columns', columns);
  const [classes, more = []] = [invited, agreement.models[0]].map((model) => schemaOf(model)?.classes);
  const spec = classes ? withValue(wider, 'data.schema.classes', [...classes, ...more.slice(classes.length)]) : wider;
  const owners = agreement.owners.slice(0, 2).map(({ factor, ...owner }) => ({ ...owner, weight: 1 }));
  const changes = changesOf({ ...agreement, owners, models: [{ ...invited, spec }] }, agreement);
  if (changes.length === 0) return;
  throw failed(
    ['The agreement differs from your last invitation:', ...changes.map(printable)].join('\n  '),
    'Have that invitation accepted. Or, if you agree, run `murmur network sign` with the file, and then this again.',
  );
}
