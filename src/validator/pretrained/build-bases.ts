import { tmpdir } from 'node:os';
import path from 'node:path';
import { cidOf, DAG_CBOR } from '../../chunks/index.ts';
import type { ValidatorContext } from '../start/context.ts';
import type { BaseSource } from './types.ts';

/** Uses the folders in claims where they are mounted. */
export function buildBases({ options, overlay, world }: ValidatorContext): BaseSource {
  const state: BaseSource['state'] = ({ uid }) => {
    const pretrained = overlay.charter?.models.find((model) => model.uid === uid)?.spec.architecture.pretrained;
    if (pretrained === undefined) return undefined;
    const { claim } = pretrained;
    if (claim === undefined) return { kind: 'pending', progress: 'waiting for the hub' };
    const cid = cidOf(Buffer.from(JSON.stringify(claim)), DAG_CBOR).toString();
    const folder = path.join(options.mounts, 'claim', claim.claimName, claim.path ?? '');
    return { kind: 'ready', base: { cid, folder, cache: path.join(options.scratch ?? tmpdir(), 'bases', cid) } };
  };
  return {
    state,
    async ready(model, signal) {
      for (let now = state(model); ; now = state(model)) {
        if (now?.kind === 'ready') return now.base;
        await world.sleep(1000, signal);
      }
    },
  };
}
