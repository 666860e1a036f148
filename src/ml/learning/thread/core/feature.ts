import type { LearnerFacts } from '../../types.ts';
import type { Core } from './core.ts';
import type { Hooks } from './hooks.ts';
import type { Declarations, Handlers } from './operation.ts';

/** What a feature adds to one model in training. */
export interface Extension extends Hooks {
  /** What the main thread learns when the model is ready. */
  readonly facts?: Partial<LearnerFacts>;
  /** Called once. The core is built after the features have started, since it needs their hooks. */
  handlers?(core: Core): object;
}

/** The extension of a feature that declares operations. It must handle them all, even for a Model that does not use the feature. */
export interface ExtensionFor<Declared> extends Extension {
  handlers(core: Core): Handlers<Declared>;
}

/**
 * Its argument is a FeatureContext. That type is not named here, because Learner is derived from the features, and the types of the
 * users' library must not reach those of TensorFlow.js.
 */
type Start<Started> = (context: never) => Started | Promise<Started>;

/** An entry in the list of features. */
export interface Feature<Declared extends Declarations = Declarations> {
  readonly operations: Declared;
  /** Imports the code of the feature. Only the training thread calls it: the main thread needs the declarations alone. */
  readonly load: () => Promise<Start<Extension>>;
}

/** A feature with operations of its own. The compiler checks that what it loads handles them. */
export const withOperations = <Declared extends Declarations>(
  operations: Declared,
  load: () => Promise<Start<ExtensionFor<NoInfer<Declared>>>>,
): Feature<Declared> => ({ operations, load });

/** A feature that only takes part in the operations of the core. */
export const withHooksOnly = (load: Feature['load']): Feature<Record<never, never>> => ({ operations: {}, load });

/** The operations of all features in a list. */
export type OperationsOf<Features> = Features extends readonly [infer First extends Feature, ...infer Rest]
  ? First['operations'] & OperationsOf<Rest>
  : unknown;
