/** What the active charter asks of this process besides training, by its role and the selectors of the models. */
import { serves } from '../api/index.ts';
import type { Charter, CharterModel, Member } from '../network/membership/index.ts';
import type { Roster } from './roster.ts';

interface Membership {
  readonly charter: () => Charter | undefined;
  readonly roster: Roster;
}

/** Any validator can be given a shard of a model, but a server needs only what it serves. */
const keeps = (member: Member, { spec }: CharterModel): boolean => member.role === 'validator' || serves(member, spec);

/** The models whose files are kept here. */
export function keptModels({ charter, roster }: Membership): readonly CharterModel[] {
  const self = roster.withServers.self();
  return (charter()?.models ?? []).filter((model) => self !== undefined && keeps(self, model));
}

/** The peer ids of those that keep the files of one of these models. */
export const keepersOf = (roster: Roster, models: readonly CharterModel[]): readonly string[] =>
  roster.withServers
    .validators()
    .flatMap((member) => (models.some((model) => keeps(member, model)) ? member.peerId : []));

/** Why a request has to be forwarded; undefined if it may be answered here. */
export function whyElsewhere(roster: Roster, { name, spec }: CharterModel, needsReceipt: boolean): string | undefined {
  const self = roster.withServers.self();
  // One that has just left the charter can no longer forward.
  if (self === undefined) return undefined;
  if (needsReceipt && (self.role === 'server' || !serves(self, spec)))
    return `No validator with a stake key answers for model "${name}", and servers give no receipts. Ask without a receipt.`;
  if (serves(self, spec)) return undefined;
  return `None of the validators that serve model "${name}" answers. See condition Serving of the Model.`;
}

/** Whether a vLLM sidecar, if there is one, answers for a model. A stranger's job must not take the GPU. */
export const isForVllm = ({ task, pipeline, serving }: CharterModel['spec'], isJob: boolean): boolean =>
  task === 'generation' && pipeline === undefined && serving?.receipts !== 'always' && !isJob;
