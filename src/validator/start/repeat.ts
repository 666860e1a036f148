import type { World } from '../world.ts';

/** Calls `act` at a fixed interval until aborted. A failure goes to `onError` and does not end the loop. */
export async function repeat(
  milliseconds: number,
  act: () => Promise<void> | void,
  parts: { readonly sleep: World['sleep']; readonly onError: (error: unknown) => void },
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    await parts.sleep(milliseconds, signal).catch(() => undefined);
    if (signal.aborted) return;
    try {
      await act();
    } catch (error) {
      if (!signal.aborted) parts.onError(error);
    }
  }
}
