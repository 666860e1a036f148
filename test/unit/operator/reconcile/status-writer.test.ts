import { describe, expect, it } from 'vitest';
import type { Existing, KubeObject, ReconcileContext } from '../../../../src/lib/kube/index.ts';
import { decide, type Status, StatusWriter } from '../../../../src/operator/reconcile/status-writer.ts';

describe('a status', () => {
  const condition = (status: 'True' | 'False' | 'Unknown', message: string) => ({
    type: 'Ready',
    status,
    reason: 'Reconciled',
    message,
    lastTransitionTime: 't',
  });
  const loud = (): unknown => undefined;
  const ready = { conditions: [condition('True', 'a')] };

  it('is not written if nothing has changed', () => {
    expect(decide(ready, { conditions: [condition('True', 'a')] }, loud, 60_000)).toEqual({ write: false });
  });
  it('is written at once if a condition changes', () => {
    expect(decide(ready, { conditions: [condition('False', 'a')] }, loud, 0)).toEqual({ write: true });
  });
  it('is written less often among many objects, but not for those that are long gone', async () => {
    const writer = new StatusWriter<KubeObject & { status: Status }, Status>(loud, () => []);
    const context = { setStatus: async () => {} } as unknown as ReconcileContext;
    const write = (uid: string, now: number) => {
      const object = { ...({ kind: 'ModelShard', metadata: { uid } } as Existing<KubeObject>), status: ready };
      return writer.write(context, object, { conditions: [condition('True', 'b')] }, now);
    };
    for (let uid = 0; uid < 1000; uid++) await write(String(uid), 0);
    expect(await write('0', 0)).toBe(60_000);
    await write('0', 3_600_000);
    expect(await write('0', 3_600_000)).toBe(5_000);
  });
  it('is written later if only numbers change', () => {
    expect(decide(ready, { conditions: [condition('True', 'b')] }, loud, 1_000)).toEqual({
      write: false,
      afterMs: 4_000,
    });
    expect(decide(ready, { conditions: [condition('True', 'b')] }, loud, 5_000)).toEqual({ write: true });
    // The wall clock was set back since.
    expect(decide(ready, { conditions: [condition('True', 'b')] }, loud, -3_600_000)).toEqual({ write: true });
  });
});

describe('the heartbeat', () => {
  const HOUR = 3_600_000;
  /** Writes a status that never changes, with a clock that is an hour behind that of the API server. */
  function stored(kind: string, labels = {}) {
    const writer = new StatusWriter<KubeObject & { status: Status }, Status>(
      () => undefined,
      () => [],
    );
    const object = { ...({ kind, metadata: { uid: 'a', labels } } as Existing<KubeObject>), status: {} as Status };
    const context = {
      client: { serverTime: (now: number) => now + HOUR },
      setStatus: async (_: unknown, status: Status) => Object.assign(object, { status }),
    } as unknown as ReconcileContext;
    return async (now: number) => [await writer.write(context, object, {}, now), object.status.heartbeat?.time];
  }

  it('is renewed every 15 s while nothing changes, by the clock of the API server', async () => {
    const write = stored('Model');
    expect(await write(0)).toEqual([15_000, '1970-01-01T01:00:00Z']);
    expect(await write(14_000)).toEqual([1000, '1970-01-01T01:00:00Z']);
    expect(await write(15_000)).toEqual([15_000, '1970-01-01T01:00:15Z']);
  });

  it('does not stay in the future after a clock was set back', async () => {
    const write = stored('ValidatorFleet');
    await write(HOUR);
    expect(await write(0)).toEqual([15_000, '1970-01-01T01:00:00Z']);
  });

  it('costs no write for the validators of a fleet', async () => {
    expect(await stored('ValidatorNode', { 'murmuration.dev/fleet': 'flock' })(0)).toEqual([undefined, undefined]);
    expect(await stored('ValidatorNode')(0)).toEqual([15_000, '1970-01-01T01:00:00Z']);
  });
});
