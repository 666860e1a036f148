/** A script that answers requests, and clients that keep asking it. */
import { setTimeout } from 'node:timers/promises';

/** Each round halves the distance to the goal. An answer shows which code and which weights have computed it. */
export const scriptOf = (mark: number, worse = 0, more = '') => `
import numpy as np
import murmuration

settings = murmuration.settings()
${more}

def predict(weights, rows):
    if (rows < 0).any():
        raise ValueError("a private remark")
    return {"mark": np.full(len(rows), ${mark}), "scaled": rows * weights["distance"], "unit": [settings.config["unit"]] * len(rows)}

def evaluate(weights):
    return {"loss": float(weights["distance"][0]) + ${worse}}

first = {"distance": np.ones(1, np.float32)}
murmuration.serve(first, lambda weights, round: {"distance": weights["distance"] / 2}, evaluate, rounds=2, predict=predict)
`;

// biome-ignore lint/suspicious/noExplicitAny: an answer or an error
export type Asked = { readonly status: number } & Record<string, any>;

/** Runs `act` while clients ask. @returns the mark and the distance of their answers, or their errors, each once and in order */
export async function answersDuring(
  ask: (rows: readonly number[]) => Promise<Asked>,
  act: () => Promise<unknown>,
  count = 8,
): Promise<readonly string[]> {
  const seen = new Set<string>();
  let isOver = false;
  const client = async (row: number): Promise<void> => {
    for (let isLast = false; !isLast; await setTimeout(50)) {
      isLast = isOver;
      const { status, error, predictions } = await ask([row]);
      seen.add(status === 200 ? `${predictions[0].mark} ${predictions[0].scaled / row}` : error);
    }
  };
  const clients = Promise.all(Array.from({ length: count }, (_, at) => client(at + 1)));
  await act().finally(() => {
    isOver = true;
  });
  await clients;
  return [...seen];
}
