/**
 * An operation is a call from the main thread to one model in the training thread. It is declared once, with its signature:
 *
 *     const operations = { clearMomentum: operation<() => void>() };
 *
 * The message, the method of Learner and the type of the handler in the thread follow from that. Arguments and results must survive a
 * structured clone. A result that is a Uint8Array or a Snapshot is moved to the main thread, so a handler must not keep it.
 */

type Signature = (...given: never[]) => unknown;

export interface OperationOptions {
  /**
   * Whether the first argument, a message or a snapshot, is moved to the thread, because copies of a large model need much memory.
   * The caller cannot use it afterwards.
   */
  readonly movesFirstArgument?: boolean;
  /**
   * Whether it rejects with LearnerMovedError once the model is too busy to share its thread. This is for calls that the validator makes
   * regularly. The others still work then, so that the weights can be saved.
   */
  readonly isRefusedWhenTooBusy?: boolean;
  /** Whether snapshots and evaluations of the local weights are the same afterwards. See Learner.revision. */
  readonly keepsWeights?: boolean;
}

export interface Operation<Handler extends Signature = Signature> extends OperationOptions {
  /** Never present. It only carries the type. */
  readonly signature?: Handler;
  /** See `timed`. */
  readonly isTimed?: boolean;
}

/** Operations by their names. A name is a label of the metric of CPU time, so it is an interface. */
export type Declarations = Readonly<Record<string, Operation>>;

/** @typeParam Handler its signature in the thread, where every operation is synchronous */
export const operation = <Handler extends Signature>(options: OperationOptions = {}): Operation<Handler> => options;

/** Adds to the result of an operation how many milliseconds it took in the thread, without the time that it waited there. */
export const timed = <Handler extends (...given: never[]) => object>(
  untimed: Operation<Handler>,
): Operation<Handler> & { readonly isTimed: true } => ({ ...untimed, isTimed: true });

type HandlerOf<Declared> = Declared extends Operation<infer Handler> ? Handler : never;

type ResultOf<Declared> = Declared extends { readonly isTimed: true }
  ? ReturnType<HandlerOf<Declared>> & { readonly milliseconds: number }
  : ReturnType<HandlerOf<Declared>>;

/** What the thread implements for these operations. */
export type Handlers<Declared> = { [Name in keyof Declared]: HandlerOf<Declared[Name]> };

/** What the main thread calls for these operations. */
export type Client<Declared> = {
  [Name in keyof Declared]: (...given: Parameters<HandlerOf<Declared[Name]>>) => Promise<ResultOf<Declared[Name]>>;
};

/** The message that calls one of these operations. */
export type RequestOf<Declared> = {
  [Name in keyof Declared]: { readonly operation: Name; readonly arguments: Parameters<HandlerOf<Declared[Name]>> };
}[keyof Declared];
