import { CID } from 'multiformats/cid';
import { describe, expect, it, vi } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { type ConfigMap, ConnectionFailed, type Stores } from '../../../../src/lib/kube/index.ts';
import { BLOCK_PROTOCOL, cidOf, decodeUpload } from '../../../../src/network/chunks/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { configMapsFeature } from '../../../../src/operator/config-maps/feature.ts';
import type { CharterPart } from '../../../../src/operator/network/part.ts';
import { dataVolumes } from '../../../../src/operator/node/children/data-volumes.ts';
import { rolesIn } from '../../network/overlay/handlers.ts';

const source = { configMap: { name: 'rows', key: 'data.csv' } };
const spec = ModelSpec.parse({ data: { source, labels: { file: 'labels.gz' } } });
const model: CharterModel = { uid: 'u', name: 'm', generation: 1, probeSeed: 1, spec };
const members = [
  { peerId: 'ours', role: 'validator' },
  { peerId: 'user', role: 'user' },
  { peerId: 'theirs', role: 'validator', owner: 'other' },
];
const ROWS = { data: { 'data.csv': 'ä,b', other: 'private' }, binaryData: { 'labels.gz': '/wA=' } };

/** An operator with one Model and one pod. */
function operator({ isMounted = false } = {}) {
  let now = 0;
  const find = vi.fn(async (): Promise<Partial<ConfigMap> | undefined> => ROWS);
  const handle = vi.fn();
  const overlay = { handle, roleOf: rolesIn({ members, joint: { owner: 'we' } } as never) };
  const feature = configMapsFeature(
    { onJoin: (listener) => void listener('ns/net', overlay) },
    { client: { find: find as never }, clock: { monotonic: () => now }, log: { warn() {} } },
  );
  const volumes = dataVolumes(undefined, { sources: isMounted ? [source] : [], claims: new Set() }).map(
    ({ volume }) => volume,
  );
  const store = { byIndex: () => [{ metadata: { name: 'm' }, spec }], get: () => ({ spec: { volumes } }) };
  const stores = { of: () => store } as unknown as Stores;
  return {
    find,
    async charter(afterMs = 0, recorded: readonly CharterModel[] = []) {
      now += afterMs;
      const [part] = (await feature.charter!(
        stores,
        { namespace: 'ns', name: 'net' },
        undefined as never,
      )) as CharterPart[];
      const { models } = part!.content!({ members: [], models: [model], placements: [] }, { recorded, newest: [] });
      return { cid: models[0]!.configMapCid, againMs: part!.requeueAfterMs };
    },
    block: async (cid: unknown, from = 'ours') =>
      BLOCK_PROTOCOL.reply.decode(
        await handle.mock.lastCall![2](BLOCK_PROTOCOL.request.encode(CID.parse(`${cid}`)), from),
      ),
  };
}

describe('the ConfigMap of a Model', () => {
  it('is served with the keys that the Model names, and no others', async () => {
    const { charter, block } = operator();
    const { files } = decodeUpload((await block((await charter()).cid))!);
    const contents = await Promise.all(files.map(async ({ chunks }) => Buffer.from((await block(chunks[0]))!)));
    expect(contents).toEqual([Buffer.from('ä,b'), Buffer.of(255, 0)]);
    expect(await block(cidOf(Buffer.from('private')))).toBeUndefined();
  });

  it.each(['user', 'theirs', 'stranger'])('is refused to the peer "%s"', async (peer) => {
    const { charter, block } = operator();
    await expect(block((await charter()).cid, peer)).rejects.toThrow(/only validators of this owner/);
  });

  it('is not read if all pods mount it', async () => {
    const { charter, find } = operator({ isMounted: true });
    expect((await charter()).cid).toBeUndefined();
    expect(find).not.toHaveBeenCalled();
  });

  it('is read again when that is due, and sooner while it is missing', async () => {
    const { charter, find } = operator();
    find.mockResolvedValueOnce(undefined);
    expect(await charter()).toEqual({ cid: undefined, againMs: 3000 });
    const { cid } = await charter(3000);
    find.mockResolvedValue({ data: { 'data.csv': 'edited' } });
    expect(await charter(14_000)).toEqual({ cid, againMs: 1000 });
    expect([cid, undefined]).not.toContain((await charter(1000)).cid);
  });

  it('stays in the charter while the API server fails, also after a restart of the operator', async () => {
    const [before, after] = [operator(), operator()];
    const configMapCid = (await before.charter()).cid!;
    for (const { find } of [before, after])
      find.mockRejectedValue(new ConnectionFailed({ attempt: 'get ConfigMap', code: 0 }));
    expect((await before.charter(15_000)).cid).toBe(configMapCid);
    expect((await after.charter(0, [{ ...model, configMapCid }])).cid).toBe(configMapCid);
  });
});
