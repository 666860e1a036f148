import type { Dependencies } from '../dependencies.ts';
import type { Registry } from './registry.ts';
import type { State } from './state.ts';

/** The state and kinds that all operations use. */
export interface StoreContext extends Dependencies {
  readonly state: State;
  readonly resources: Registry;
}
