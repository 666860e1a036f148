import { describe, expect, it } from 'vitest';
import {
  AlreadyExists,
  Conflict,
  Forbidden,
  NotFound,
  Pod,
  type ReconcileContext,
} from '../../../../src/lib/kube/index.ts';
import type { Action } from '../../../../src/operator/reconcile/action.ts';
import { perform } from '../../../../src/operator/reconcile/perform.ts';

const labels = { 'murmuration.dev/node': 'solo' };
const pod: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'solo', namespace: 'ns', labels } };
const creation: Action = { do: 'create', kind: Pod, object: pod };
const deletion: Action = { do: 'delete', kind: Pod, key: { namespace: 'ns', name: 'solo' }, uid: 'uid-solo' };

/** Performs the action with a client that answers every write so; tells what was said to be done. */
async function performing(action: Action, answer: () => unknown): Promise<readonly Action[]> {
  const done: Action[] = [];
  const write = async (): Promise<unknown> => answer();
  const client = { create: write, delete: write, find: async () => pod };
  const context = { client } as unknown as ReconcileContext;
  await perform(context, [action], { onDone: (one) => done.push(one) });
  return done;
}

const error = (of: new (init: { attempt: string; code: number }) => Error) => (): never => {
  throw new of({ attempt: 'write', code: 409 });
};

describe('an event of an action', () => {
  it('is recorded when the action is done', async () => {
    expect(await performing(creation, () => pod)).toEqual([creation]);
    expect(await performing(deletion, () => undefined)).toEqual([deletion]);
  });

  it('is not recorded if nothing had to be changed', async () => {
    expect(await performing(creation, error(AlreadyExists))).toEqual([]);
    expect(await performing(deletion, error(NotFound))).toEqual([]);
  });

  it('is not recorded after a conflict', async () => {
    await expect(performing(deletion, error(Conflict))).rejects.toThrow(Conflict);
  });
});

describe('a pod that is deleted for a successor', () => {
  const replacing = async (message: string) => {
    const deleted: unknown[] = [];
    const client = {
      rehearse: async () => {
        throw new Forbidden({ attempt: 'create pods "solo"', code: 403, status: { message } });
      },
      delete: async (_kind: unknown, key: unknown) => void deleted.push(key),
    };
    const refused = await perform({ client } as unknown as ReconcileContext, [{ ...deletion, successor: pod }]);
    return { deleted: deleted.length, refused: refused.map(({ reason }) => reason) };
  };

  it('is kept if a policy forbids the successor', async () => {
    const message = 'pods "solo" is forbidden: violates PodSecurity "restricted:latest"';
    expect(await replacing(message)).toEqual({ deleted: 0, refused: ['Forbidden'] });
  });

  it('is deleted if only a quota forbids two pods at a time', async () => {
    const message = 'pods "solo" is forbidden: exceeded quota: few, requested: pods=1, used: pods=1, limited: pods=1';
    expect(await replacing(message)).toEqual({ deleted: 1, refused: [] });
  });
});
