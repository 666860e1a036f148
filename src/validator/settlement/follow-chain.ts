import type { ValidatorContext } from '../start/context.ts';
import { repeat } from '../start/repeat.ts';
import type { SettlementParts } from './parts.ts';

const LOOK_MS = 500;

/** Makes statements from when the charter names a chain, until aborted. Before that, none of their code is loaded. Never rejects. */
export async function followChain(
  context: ValidatorContext,
  parts: SettlementParts,
  until: AbortSignal,
): Promise<void> {
  const { overlay, world, log } = context;
  const named = Promise.withResolvers<void>();
  const unsubscribe = overlay.onCharter(({ chain }) => chain && named.resolve());
  until.addEventListener('abort', () => named.resolve(), { once: true });
  if (overlay.charter?.chain === undefined && !until.aborted) await named.promise;
  unsubscribe();
  const onError = (error: unknown) => log.error({ err: error }, 'could not make statements; trying again');
  let run: ((until: AbortSignal) => Promise<void>) | undefined;
  const start = async (): Promise<void> => {
    run ??= await (await import('./build-settlement.ts')).buildSettlement(context, parts);
    await run(until);
  };
  await repeat(LOOK_MS, start, { sleep: world.sleep, onError }, until);
}
