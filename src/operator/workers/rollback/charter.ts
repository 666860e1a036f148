/** Keeps the ledgers of rollbacks in the charter, which is their only record. Pure. */

import { findCondition, MAX_WORKERS, modelUid } from '../../../api/index.ts';
import { evidenceKeyOf } from '../../../market/chain/index.ts';
import { type CharterModel, type RollbackLedger, rollbacksOf } from '../../../network/membership/index.ts';
import { peerIdSuffix } from '../../../network/overlay/index.ts';
import { median, reachesQuorum, type VotingMember } from '../../../network/trust/index.ts';
import type { Model } from '../../kinds.ts';
import type { CharterPart } from '../../network/part.ts';
import { effectiveSpec } from '../../objects/effective-spec.ts';
import type { Host } from '../world.ts';
import { EMPTY_LEDGER, nextLedger, type RollbackWorld } from './ledger.ts';

/** What is known of a Model with `learning.workers.rollback`. */
export interface GuardedModel {
  readonly model: Model;
  readonly hosts: readonly Host[];
  /** Those who vote on its versions. */
  readonly voters: readonly VotingMember[];
}

/** It follows the part that admits workers. @param now unix ms */
export function rollbacksPart(guarded: readonly GuardedModel[], now: number): CharterPart {
  const maxLeft = Math.floor(MAX_WORKERS / Math.max(1, guarded.length));
  return {
    content: (content, { newest }) => ({
      ...content,
      models: content.models.map((next) => {
        const before = newest.find(({ uid }) => uid === next.uid) ?? {};
        const known = guarded.find(({ model }) => modelUid(model) === next.uid);
        const rollback = ledgerOf(next, before, known && { ...known, now, maxLeft });
        return rollback === undefined ? next : { ...next, rollback };
      }),
    }),
  };
}

/** The ledger of a model in the next charter. Withdrawn versions stay so after the Model has opted out. */
export function ledgerOf(
  next: CharterModel,
  before: Partial<CharterModel>,
  known: (GuardedModel & { readonly now: number; readonly maxLeft: number }) | undefined,
): RollbackLedger | undefined {
  const ledger = before.rollback ?? EMPTY_LEDGER;
  const settings = next.spec.learning.workers?.rollback;
  if (settings === undefined || known === undefined) {
    const last = ledger.done.at(-1);
    return last && { points: last.resumedAt === undefined ? [last.to] : [], workers: [], done: ledger.done };
  }
  const { model, hosts, voters, now, maxLeft } = known;
  const isQuorum = (some: readonly Host[]): boolean =>
    reachesQuorum(new Set(some.flatMap(({ stakeKey }) => stakeKey ?? [])), voters, next.spec.versions);
  const resumed = hosts.filter(({ verdicts }) => verdicts?.newest?.rollbacks === rollbacksOf(before));
  const ages = resumed.map(({ verdicts, stakeKey }) => ({
    value: verdicts?.newest?.age ?? 0,
    weight: voters.find((one) => one.stakeKey === stakeKey)?.weight ?? 0,
  }));
  const peers = model.status?.workers?.peers ?? [];
  const accused = new Set(hosts.flatMap(({ verdicts }) => verdicts?.confirmed ?? []));
  return nextLedger(ledger, {
    now: Math.floor(now / 1000),
    windowSeconds: settings.windowSeconds,
    admitted: keysOf(next),
    admittedBefore: keysOf(before),
    maxLeft,
    unmerged: (before.workers ?? []).filter(({ peerId }) => isUnmerged(peerId, known)).map(evidenceKeyOf),
    convicted: [...accused]
      .filter((key) => isQuorum(hosts.filter(({ verdicts }) => verdicts?.confirmed.includes(key))))
      .map((key) => ({ key, name: peers.find((one) => evidenceKeyOf(one) === key)?.name ?? key })),
    newestAge: model.status?.version?.age ?? 0,
    versions: versionsOf(model),
    resumedAt: isQuorum(resumed) ? Math.ceil(median(ages)) : undefined,
  });
}

const keysOf = ({ workers = [] }: Partial<CharterModel>): RollbackWorld['admitted'] =>
  workers.filter(({ dropped }) => dropped !== true).map(evidenceKeyOf);

/** Reports may be cut, so each host that has dropped the worker must say how many of its results it has accepted. */
function isUnmerged(peerId: string, { model, hosts }: GuardedModel): boolean {
  const key = peerIdSuffix(peerId);
  const tasksOn = ({ report }: Host): number | undefined => report?.peers.find((one) => one.key === key)?.tasks;
  const dropping = hosts.filter(({ report }) => report?.dropped.includes(key));
  const recorded = model.status?.workers?.peers.find((one) => one.peerId === peerId)?.tasks;
  const hasTasks = [recorded, ...hosts.map(tasksOn)].some((tasks = 0) => tasks > 0);
  return !hasTasks && dropping.length > 0 && dropping.every((host) => tasksOn(host) === 0);
}

/** The best version comes first, since it answers after a rollback, and later weights may have overfitted. */
function versionsOf(model: Model): RollbackWorld['versions'] {
  const { bestVersion, version, servedVersion, serving } = model.status ?? {};
  const isOpen = findCondition(model, 'Promoted')?.status === 'True' && serving?.policy === 'best';
  const mayAnswer = (cid: string): boolean =>
    effectiveSpec(model).serving?.gate === undefined || isOpen || cid === servedVersion?.cid;
  return [bestVersion, version]
    .filter((one) => one !== undefined)
    .map(({ cid, age }) => ({ version: cid, age, ...(!mayAnswer(cid) && { isHeld: true as const }) }));
}
