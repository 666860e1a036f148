/** Requests to a model. The server of the page passes them on with the viewer's credentials. */
import type { ModelRoute, ShownModel } from '../page-state.ts';

/** A part of a model's card that asks the model. */
export interface Panel {
  readonly element: HTMLElement;
  show(model: ShownModel): void;
}

/** @throws Error with a message for the viewer. Its cause is the code of an error in OpenAI's format, if there is one */
export type Ask = (
  route: ModelRoute,
  options?: { readonly input: object; readonly signal?: AbortSignal },
) => Promise<Response>;

export const askerOf =
  (model: string, apiKey: () => string | undefined): Ask =>
  async (route, options) => {
    const answer = await fetch(`models/${encodeURIComponent(model)}/${route}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ input: options?.input, apiKey: apiKey() }),
      // With the policy of the page, some browsers would hide the origin.
      referrerPolicy: 'same-origin',
      signal: options?.signal ?? null,
    }).catch(() => undefined);
    if (answer?.ok === true) return answer;
    const { message = 'There is no answer. Try again.', code } = (await answer?.json().catch(() => undefined)) ?? {};
    throw new Error(message, { cause: code });
  };

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
