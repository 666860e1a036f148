import { expect, it } from 'vitest';
import type { ReconcileContext } from '../../../../src/lib/kube/index.ts';
import { throttled } from '../../../../src/operator/reconcile/throttle.ts';

it('reconciles a key at once, and again only when the interval has passed', async () => {
  let now = 1_000;
  const done: string[] = [];
  const reconcile = throttled(
    200,
    () => now,
    async ({ key }) => {
      done.push(key.name);
      return {};
    },
  );
  const of = (name: string) => reconcile({ key: { namespace: 'garden', name } } as ReconcileContext);
  expect(await of('a')).toEqual({});
  now += 50;
  expect(await of('a')).toEqual({ requeueAfterMs: 150 });
  expect(await of('b')).toEqual({});
  now += 150;
  expect(await of('a')).toEqual({});
  // A clock that was set back delays nothing.
  now -= 60_000;
  expect(await of('a')).toEqual({});
  expect(done).toEqual(['a', 'b', 'a', 'a']);
});
