import type { CharterModel } from '../../network/membership/index.ts';
import type { BaseSource, BaseState } from './types.ts';

/** The states of bases for serving: one that was ready stays so while it is checked against a changed spec. */
export function steadyBases(
  bases: Pick<BaseSource, 'state'>,
  models: () => readonly Pick<CharterModel, 'uid' | 'generation' | 'base'>[],
): BaseSource['state'] {
  const lastReady = new Map<string, { readonly generation: number; readonly state: BaseState & { kind: 'ready' } }>();
  const modelOf = (uid: string) => models().find((one) => one.uid === uid);
  return ({ uid }) => {
    const [model, state, last] = [modelOf(uid), bases.state({ uid }), lastReady.get(uid)];
    if (last === undefined) {
      for (const known of lastReady.keys()) if (modelOf(known) === undefined) lastReady.delete(known);
    } else if (
      state?.kind === 'pending' &&
      last.generation !== model?.generation &&
      last.state.base.cid === model?.base?.cid
    ) {
      return last.state;
    }
    if (state?.kind === 'ready' && model !== undefined) lastReady.set(uid, { generation: model.generation, state });
    else lastReady.delete(uid);
    return state;
  };
}
