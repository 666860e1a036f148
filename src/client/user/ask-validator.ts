import { errorMessage } from '../../lib/base/index.ts';
import { USER_REQUEST_PROTOCOL, type UserQuestion, userAnswer } from '../../ml/user-protocol/index.ts';
import { type Charter, currentMembers, type Member } from '../../network/membership/index.ts';
import { type Overlay, RequestError } from '../../network/overlay/index.ts';
import { ask } from '../../network/protocol/index.ts';

/** How to connect to validators. */
export interface Dialer {
  readonly overlay: Pick<Overlay, 'peers' | 'dial' | 'request'>;
  /** An address at which a validator can be dialed from here; its charter addresses if it gives none. */
  readonly reach?: ((validator: Member, signal: AbortSignal) => Promise<string | undefined>) | undefined;
}

/** Validators of a charter that are members now, in its order. */
export const validatorsOf = (charter: Charter | undefined, nowMilliseconds: number): readonly Member[] =>
  charter === undefined
    ? []
    : [...currentMembers(charter, nowMilliseconds / 1000).values()].filter(({ role }) => role === 'validator');

/** Connects to a validator that `reach` has an address for; others are dialed at their charter addresses by `askValidator`. */
export async function connectTo({ overlay, reach }: Dialer, member: Member, signal: AbortSignal): Promise<void> {
  if (overlay.peers().includes(member.peerId)) return;
  const address = await reach?.(member, signal);
  if (address !== undefined) await overlay.dial(`${address}/p2p/${member.peerId}`);
}

type AnswerTo<Kind extends UserQuestion['k']> = ReturnType<(typeof userAnswer)[Kind]['decode']>;
const answerCodecs: { readonly [Kind in UserQuestion['k']]: { decode(bytes: Uint8Array): AnswerTo<Kind> } } =
  userAnswer;

/** Sends one question, and decodes the answer of its kind. @throws RequestError, MalformedError */
export async function askValidator<Kind extends UserQuestion['k']>(
  overlay: Dialer['overlay'],
  peer: string,
  question: UserQuestion & { readonly k: Kind },
  signal: AbortSignal,
): Promise<AnswerTo<Kind>> {
  const kind: Kind = question.k;
  return answerCodecs[kind].decode(await ask(overlay, peer, USER_REQUEST_PROTOCOL, question, { signal }));
}

/** Why a request failed, as text for a terminal: without control characters, at most 300 characters. */
export function failureText(error: unknown): string {
  const message = errorMessage(error);
  const isRefusal = error instanceof RequestError && error.kind === 'refused';
  return (isRefusal ? message.replace(/^\S+ to \S+ ?: refused: /, '') : message).replace(/\p{Cc}/gu, ' ').slice(0, 300);
}
