/** Fills a stopped embedded API server with copies of one settled validator, which is much cheaper than having the operator create them. */
import { randomUUID } from 'node:crypto';
import { ANNOTATIONS, KEY_FILE, KEY_SECRET_NAMES, reservationName } from '../../src/api/index.ts';
import type { KubeObject } from '../../src/embedded/json.ts';
import { restore } from '../../src/embedded/store/restore.ts';
import type { State } from '../../src/embedded/store/state.ts';
import { silent } from '../../src/lib/base/index.ts';
import { realSyncs } from '../../src/lib/disk/index.ts';
import type { Existing, Pod, Secret } from '../../src/lib/kube/index.ts';
import { generateIdentity } from '../../src/network/membership/index.ts';
import { generateStakeKey, stakePublicKey } from '../../src/network/trust/index.ts';
import { templateHash } from '../../src/operator/fleet/children/node.ts';
import type { ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { type PodSetting, plannedPodHash } from '../../src/operator/node/children/pod.ts';

/** The name of the fleet that is copied, and of its network. It has one validator. */
export const ORIGINAL = 'original';
const VALIDATOR = `${ORIGINAL}-0`;

interface Original<T = KubeObject> {
  readonly table: string;
  readonly object: T;
  readonly json: string;
}

/** Pairs of an old and a new text, which are applied in their order. */
type Replacements = readonly (readonly [string | undefined, string])[];

function copyOf<T>({ json }: Original<T>, replacements: Replacements): T {
  let text = json;
  for (const [from, to] of replacements) {
    if (from === undefined) throw new Error(`${VALIDATOR} has not settled, so it cannot be copied`);
    text = text.replaceAll(from, to);
  }
  return JSON.parse(text) as T;
}

function find<T>(originals: readonly Original[], kind: string, name: string): Original<KubeObject & T> {
  const found = originals.find(({ object }) => object.kind === kind && object.metadata.name === name);
  if (found === undefined) throw new Error(`there is no ${kind} ${name} to copy`);
  return found as Original<KubeObject & T>;
}

/** Gives the copy its own uids and keys, and a pod that the operator accepts as current. */
async function copyValidator(state: State, parts: readonly Original[], names: Replacements): Promise<void> {
  const node = find<Existing<ValidatorNode>>(parts, 'ValidatorNode', VALIDATOR);
  const pod = find<Pod>(parts, 'Pod', VALIDATOR);
  const keyText = (which: 'identity' | 'stake'): string | undefined =>
    find<Secret>(parts, 'Secret', KEY_SECRET_NAMES[which](VALIDATOR)).object.data?.[KEY_FILE[which]];
  const [identity, stakeKey] = [await generateIdentity(), generateStakeKey()];
  const publicKey = stakePublicKey(stakeKey, 'a new key');
  const { peerId, stake } = node.object.status ?? {};
  const own: Replacements = [
    ...names,
    ...parts.map(({ object }) => [object.metadata.uid, randomUUID()] as const),
    [keyText('identity'), Buffer.from(identity.key).toString('base64')],
    [keyText('stake'), Buffer.from(stakeKey).toString('base64')],
    [peerId, identity.peerId],
    [stake?.publicKey, publicKey],
    [stake?.publicKey && reservationName(stake.publicKey), reservationName(publicKey)],
  ];
  const authority = /--authority\W+(\w+)/.exec(pod.json)?.[1] ?? '';
  const setting: PodSetting = { image: 'murmuration:bench', authority, sources: [], claims: new Set() };
  const hash = plannedPodHash(copyOf(node, own), setting);
  const all: Replacements = [...own, [pod.object.metadata.annotations?.[ANNOTATIONS.podHash], hash]];
  for (const part of parts) state.put(part.table, copyOf(part, all));
}

/** Adds fleets of this size to the objects in the folder. Their charters are left to the operator. */
export async function copyFleets(folder: string, fleets: number, replicas: number): Promise<void> {
  const { state, close } = await restore({
    folder,
    historyLimit: 1,
    syncs: realSyncs,
    compactBytes: Infinity,
    log: silent,
  });
  try {
    const originals = [...state.tables].flatMap(([table, objects]) =>
      objects.list().map((object) => ({ table, object, json: JSON.stringify(object) })),
    );
    const parts = originals.filter(
      ({ object: { kind, metadata } }) =>
        kind === 'StakeKeyReservation' || (kind !== 'Event' && metadata.name?.startsWith(VALIDATOR)),
    );
    const fleet = find<ValidatorFleet>(originals, 'ValidatorFleet', ORIGINAL);
    for (let at = 0; at < fleets; at++) {
      const name = `fleet-${at}`;
      const ofFleet: Replacements = [
        [ORIGINAL, name],
        [fleet.object.metadata.uid, randomUUID()],
      ];
      const copy = copyOf(fleet, ofFleet);
      state.put(fleet.table, { ...copy, spec: { ...copy.spec, replicas } });
      const hashes = [templateHash(fleet.object), templateHash(copy)] as const;
      for (let index = 0; index < replicas; index++)
        await copyValidator(state, parts, [[VALIDATOR, `${name}-${index}`], ...ofFleet, hashes]);
    }
  } finally {
    await close();
  }
}
