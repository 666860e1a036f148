import { type Clock, errorMessage, type Log, pause, type Random } from '../../base/index.ts';
import type { Client } from '../client/client.ts';
import type { LeaseFence } from '../client/fence.ts';
import { AlreadyExists, Conflict } from '../errors.ts';
import { Lease } from '../objects/kinds.ts';
import type { Existing, ObjectKey } from '../objects/objects.ts';
import { microTime } from './events.ts';

export interface LeaderElectorOptions {
  /** A client without a fence, since the lease is written before this process leads. */
  readonly client: Client;
  /** Extended at each renewal. */
  readonly fence: LeaseFence;
  readonly lease: ObjectKey;
  /** Unique identity of this process: the pod's name and a random part. */
  readonly identity: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** How long after the last renewal another process can take the lease (LeaseDuration in client-go). ms, default 15 000. */
  readonly leaseMs?: number | undefined;
  /** How long after the last renewal this process stops writing (RenewDeadline). ms, default 10 000; less than leaseMs. */
  readonly renewMs?: number | undefined;
  /** Time between two renewals (RetryPeriod). ms, default 2 000. */
  readonly retryMs?: number | undefined;
  /** Time between two checks while another process leads. ms, default 500. */
  readonly lookMs?: number | undefined;
  /**
   * Called when this process becomes the leader. The signal is aborted when it no longer leads. It can lead again only
   * after the returned promise has settled.
   */
  readonly onStartedLeading: (signal: AbortSignal) => Promise<void>;
  readonly onChange?: ((leading: boolean) => void) | undefined;
}

/**
 * Leader election with a Lease, as in client-go.
 *
 * Guarantees: the fence of at most one process is open at a time, if clocks run at about the same rate (they may show
 * different times). The fence closes `renewMs` after the start of the last successful renewal. No other process takes the
 * lease until `leaseMs` after it has seen that renewal. A process that stops releases the lease at once.
 *
 * Caveat: a write that was sent before the fence closed may still be in flight. It has `leaseMs - renewMs` to arrive.
 */
export class LeaderElector {
  readonly #options: LeaderElectorOptions;
  #lease: Existing<Lease> | undefined;
  /** When the current version of the lease was first seen. Monotonic ms. */
  #observedAt = 0;
  #leading = false;
  /** When any process was last seen to hold the lease, or else when the first check began. */
  #heldAt: number | undefined;
  /** Why the last attempt failed. */
  #problem: string | undefined;

  constructor(options: LeaderElectorOptions) {
    const { leaseMs = 15_000, renewMs = 10_000, retryMs = 2_000 } = options;
    if (!(leaseMs > renewMs && renewMs > retryMs)) {
      throw new RangeError(
        `leaseMs (${leaseMs}) must be greater than renewMs (${renewMs}), and that greater than retryMs (${retryMs})`,
      );
    }
    this.#options = options;
  }

  get leading(): boolean {
    return this.#leading;
  }

  /** Identity of the process that held the lease when it was last read. */
  get holder(): string | undefined {
    const holder = this.#lease?.spec?.holderIdentity;
    return holder === '' ? undefined : holder;
  }

  /** The problem, if no process has held the lease for longer than `ms`. */
  leaderless(ms: number): string | undefined {
    const { clock, lease } = this.#options;
    const silence = clock.monotonic() - (this.#heldAt ?? clock.monotonic());
    if (silence <= ms) return undefined;
    const why = this.#problem === undefined ? '' : ` (${this.#problem})`;
    return `lease ${lease.namespace}/${lease.name}: nobody has held it for ${Math.round(silence / 1000)} s${why}`;
  }

  /** Takes part in the election until the signal is aborted. Then it stops leading, releases the lease and resolves. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, random, lookMs = 500 } = this.#options;
    while (!signal.aborted) {
      if (await this.#tryAcquireOrRenew(signal)) await this.#leadAndRenew(signal);
      else {
        // Check at the latest when the lease expires, since there may be no leader then.
        const left = this.#expiresAt() - clock.monotonic();
        const delayMs = lookMs * (0.8 + 0.2 * random());
        await pause(clock, left > 0 ? Math.min(left, delayMs) : delayMs, signal);
      }
    }
    await this.#release();
  }

  /** When the lease expires, as far as known. Monotonic ms. */
  #expiresAt(): number {
    const { leaseMs = 15_000 } = this.#options;
    const { leaseDurationSeconds } = this.#lease?.spec ?? {};
    return this.#observedAt + (leaseDurationSeconds === undefined ? leaseMs : leaseDurationSeconds * 1000);
  }

  async #leadAndRenew(stop: AbortSignal): Promise<void> {
    const { clock, random, log, fence, retryMs = 2_000, identity, onStartedLeading, onChange } = this.#options;
    const term = new AbortController();
    let over = false;
    log.info({ identity }, 'leading');
    this.#leading = true;
    onChange?.(true);
    const work = onStartedLeading(term.signal)
      .catch((error: unknown) => log.error({ err: errorMessage(error) }, 'the work of the leader failed'))
      .finally(() => {
        over = true;
      });
    const onStop = () => term.abort(stop.reason);
    stop.addEventListener('abort', onStop, { once: true });
    if (stop.aborted) onStop();
    // The lease is renewed until the work has ended, also while it is stopping.
    const ended = new AbortController();
    void work.then(() => ended.abort(new Error('the term is over')));
    while (!over) {
      await pause(clock, Math.max(0, Math.min(retryMs * (0.8 + 0.2 * random()), fence.remainingMs())), ended.signal);
      if (over) break;
      const renewed = await this.#tryAcquireOrRenew(ended.signal);
      if (!renewed && fence.remainingMs() <= 0 && !term.signal.aborted) {
        log.error({ identity, holder: this.holder }, 'the lease was not renewed in time: no longer leading');
        fence.close();
        term.abort(new Error('the lease was lost'));
      }
      if (!renewed && fence.remainingMs() <= 0) break;
    }
    await work;
    stop.removeEventListener('abort', onStop);
    this.#leading = false;
    onChange?.(false);
    fence.close();
  }

  /** Acquires or renews the lease. @returns whether this process holds it now. Never throws */
  async #tryAcquireOrRenew(signal: AbortSignal): Promise<boolean> {
    const { client, clock, log, lease: key, identity, fence, renewMs = 10_000 } = this.#options;
    const started = clock.monotonic();
    // The time limit leaves time for another attempt if a connection hangs, and is never longer than the lease.
    const left = this.#leading ? Math.max(1, fence.remainingMs()) : renewMs;
    const call = { signal, deadlineMs: Math.min(left, renewMs / 3) };
    this.#heldAt ??= started;
    try {
      // While this process holds the lease, the copy that it wrote is the newest one. If not, there is a Conflict, and it is
      // read again.
      if (!this.#holds()) this.#observe(await client.find(Lease, key, call));
      const lease = this.#lease;
      if (lease === undefined) {
        this.#observe(await client.create(Lease, this.#claim(undefined), call));
      } else {
        const { holderIdentity } = lease.spec ?? {};
        const isForeign = holderIdentity !== undefined && holderIdentity !== '' && holderIdentity !== identity;
        if (isForeign && clock.monotonic() < this.#expiresAt()) {
          this.#heldAt = clock.monotonic();
          return false;
        }
        this.#observe(await client.replace(Lease, this.#claim(lease), call));
      }
      fence.allowUntil(started + renewMs);
      this.#heldAt = started;
      return true;
    } catch (error) {
      if (signal.aborted) {
        // The write may have been done nevertheless.
        this.#lease = undefined;
        return false;
      }
      if (error instanceof Conflict || error instanceof AlreadyExists) {
        await client.find(Lease, key, call).then(
          (lease) => this.#observe(lease),
          () => undefined,
        );
      }
      this.#problem = errorMessage(error);
      log.debug({ lease: `${key.namespace}/${key.name}`, err: this.#problem }, 'cannot take or renew the lease');
      return false;
    }
  }

  /** Releases the lease if this process holds it, or may hold it after an attempt with unknown outcome. */
  async #release(): Promise<void> {
    const { client, log, clock, lease: key } = this.#options;
    const call = { deadlineMs: 3_000 };
    for (let tries = 1; ; tries += 1) {
      try {
        this.#lease ??= await client.find(Lease, key, call);
        if (this.#lease === undefined || !this.#holds()) return;
        const spec = {
          ...this.#lease.spec,
          holderIdentity: '',
          leaseDurationSeconds: 1,
          renewTime: microTime(clock.now()),
        };
        this.#observe(await client.replace(Lease, { ...this.#lease, spec }, call));
        log.info({}, 'released the lease');
        return;
      } catch (error) {
        // An earlier attempt that was aborted may arrive in between.
        this.#lease = undefined;
        if (error instanceof Conflict && tries < 3) continue;
        log.warn({ err: errorMessage(error) }, 'cannot release the lease; it will expire');
        return;
      }
    }
  }

  #holds(): boolean {
    return this.#lease?.spec?.holderIdentity === this.#options.identity;
  }

  #observe(lease: Existing<Lease> | undefined): void {
    if (lease?.metadata.resourceVersion !== this.#lease?.metadata.resourceVersion)
      this.#observedAt = this.#options.clock.monotonic();
    this.#lease = lease;
  }

  #claim(lease: Existing<Lease> | undefined): Lease {
    const { clock, identity, lease: key, leaseMs = 15_000 } = this.#options;
    const now = microTime(clock.now());
    const isRenewal = lease?.spec?.holderIdentity === identity;
    const transitions = lease?.spec?.leaseTransitions ?? 0;
    return {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: lease?.metadata ?? { ...key },
      spec: {
        ...lease?.spec,
        holderIdentity: identity,
        leaseDurationSeconds: Math.ceil(leaseMs / 1000),
        acquireTime: isRenewal ? lease.spec?.acquireTime : now,
        renewTime: now,
        leaseTransitions: isRenewal || lease === undefined ? transitions : transitions + 1,
      },
    };
  }
}
