/** One site behind nginx, and three that can reach only their Squid, with the commands of docs/guides/firewalls.md. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { Links } from '../../../bench/swarm/links.ts';
import type { ShownRounds } from '../../../src/api/index.ts';
import type { Traffic } from '../../../src/client/joint/traffic.ts';
import { privateCa } from '../../private-ca.ts';
import { eventually } from '../cluster.ts';
import { canMakeNat } from '../nat.ts';
import { guide, HOST, Namespace, PASSWORD, PROXY, type Site, Squid, siteIn, startNginx } from './sites.ts';

const OWNERS = ['north', 'south', 'west', 'east'] as const;
const IDLE_SECONDS = 10;

const commandOf = (words: string): string => new RegExp(`(?<=\\$ murmur )network ${words} .*`).exec(guide)![0];
const proxyOf = ({ name }: Site, password = PASSWORD) => ({
  HTTPS_PROXY: `http://${name}:${encodeURIComponent(password)}@${PROXY}`,
});
const sum = <T>(all: readonly T[], of: (one: T) => number): number => all.reduce((total, one) => total + of(one), 0);

async function setUp() {
  if (!['squid', 'nginx'].every((name) => existsSync(`/usr/sbin/${name}`)))
    execFileSync('tools/apt.sh', ['squid', 'nginx-light']);
  const folder = await mkdtemp(join(tmpdir(), 'murmur-firewalls-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await chmod(folder, 0o755);
  privateCa(folder, [HOST]);
  const [header, ...rows] = readFileSync('samples/study/north.csv', 'utf8').trim().split('\n');
  for (const [index, name] of OWNERS.entries())
    writeFileSync(join(folder, `${name}.csv`), [header, ...rows.filter((_, at) => at % 4 === index), ''].join('\n'));

  const links = await Links.open(OWNERS.map(() => undefined));
  onTestFinished(() => links.close());
  const north = await siteIn(links, 0, 'north', folder);
  await startNginx(north.namespace, folder);
  const guest = async (index: 1 | 2 | 3) => {
    const name = OWNERS[index];
    const squid = new Squid(new Namespace(links, index), join(folder, `squid-${name}`));
    await links.putBehindNat(index);
    const site = await siteIn(links, index, name, folder);
    await site.namespace.run(['ip', 'route', 'delete', 'default']);
    await squid.configure(name, links.addresses[0]!, name === 'west' ? IDLE_SECONDS : 900);
    await squid.start();
    return { ...site, squid };
  };
  return { folder, north, south: await guest(1), west: await guest(2), east: await guest(3) };
}

test.skipIf(!canMakeNat())(
  'four sites train one model through Squid and nginx, whatever is cut, and count what Squid counts (needs root)',
  async ({ annotate }) => {
    const { folder, north, south, west, east } = await setUp();
    const guests = [south, west, east];
    const train = ({ name, murmur }: Site, files = 'risk-agreement.json') =>
      murmur(`network train ${files} ${name}.csv --yes -o json`);

    const invited = await north.murmur(`${commandOf('invite')} --yes`);
    expect(invited.stderr).toContain('to 127.0.0.1:30443');
    for (const site of [south, west]) {
      const line = commandOf('accept').replaceAll('south', site.name);
      const { stderr } = await site.murmur(`${line} --yes`, proxyOf(site, site === south ? 'mistyped' : PASSWORD));
      expect(stderr).toContain(`through the proxy http://${PROXY}`);
    }
    // East thinks of its proxy only afterwards.
    await east.murmur('network accept risk-invitation.json east.csv --owner east --yes');
    const { stderr } = await east.murmur('network init risk --owner east --ca-file ca.crt', proxyOf(east));
    expect(stderr).toContain('pods of your seats are replaced');
    const ofNorth = train(north, guests.map(({ name }) => `risk-${name}-answer.json`).join(' '));
    await Promise.race([
      ofNorth,
      eventually('north to sign', 120, async () => existsSync(join(folder, 'risk-agreement.json'))),
    ]);
    const [ofSouth, ofWest, killed] = [train(south), train(west), train(east).catch(() => undefined)];
    /** Fails at once if a command does. */
    const until = (what: string, seconds: number, look: () => Promise<boolean>) =>
      Promise.race([
        eventually(what, seconds, look),
        Promise.all([ofNorth, ofSouth, ofWest]).then(() => Promise.reject(new Error(`training ended before ${what}`))),
      ]);

    await until('south to be refused', 180, async () => south.squid.log().some(({ status }) => status === 407));
    await until('doctor to name the hop', 90, async () => {
      const { stdout } = await south.murmur('doctor').catch((error: { stdout: string }) => error);
      return stdout.includes(`our proxy ${PROXY} refuses the password (407)`);
    });
    let rounds: ShownRounds = { round: 0, members: [] };
    createInterface(north.rounds().stdout!).on('line', (line) => {
      rounds = JSON.parse(line);
    });
    await south.murmur(commandOf('init'), proxyOf(south));

    const disturbed: number[] = [];
    const roundsGoOn = async (what: string): Promise<void> => {
      const from = rounds.round;
      await until(`rounds ${what}`, 240, async () => rounds.round > from);
      expect(rounds.final, 'the rounds have ended too early').not.toBe(true);
      disturbed.push(rounds.round);
    };
    await roundsGoOn('to begin');
    east.namespace.killAll();
    await killed;
    const ofEast = train(east);
    await until('east to be back', 120, async () => {
      const { stdout } = await east.namespace.run(['ss', '-Htn', 'dst', PROXY]);
      return stdout.includes('ESTAB');
    });
    await roundsGoOn('after all processes of a site were killed');

    // The tunnel falls silent, Squid cuts it, and neither seat is told.
    const before = west.squid.log().length;
    for (const chain of ['INPUT', 'OUTPUT']) await west.squid.router.run(['iptables', '-A', chain, '-j', 'DROP']);
    await until('Squid to cut the idle tunnel', 6 * IDLE_SECONDS, async () => west.squid.log().length > before);
    await west.squid.router.run(['iptables', '-F']);
    await roundsGoOn('after an idle connection was cut');

    await south.squid.stop();
    await south.squid.start();
    await roundsGoOn('after a proxy was restarted');

    const results = (await Promise.all([ofNorth, ofSouth, ofWest, ofEast])).map(({ stdout }) => JSON.parse(stdout));
    const [{ version, commonRounds }] = results;
    await annotate(`disturbed in rounds ${disturbed.join(', ')} of ${commonRounds.round}`);
    for (const result of results) expect(result.version).toEqual({ cid: expect.any(String), age: version.age });
    expect(new Set(results.map((result) => result.version.cid)).size).toBe(1);
    const counted = Object.fromEntries((commonRounds as ShownRounds).members.map((one) => [one.name, one.rounds]));
    expect(counted).toEqual(Object.fromEntries(OWNERS.map((name) => [name, commonRounds.round])));

    // Squid logs a tunnel when it ends.
    await Promise.all(guests.map(({ squid }) => squid.stop()));
    const ofHub: Traffic = await north.traffic();
    for (const site of guests) {
      const { seats, unreachable, entries }: Traffic = await site.traffic();
      const ours = [sum(entries, (one) => one.sentBytes), sum(entries, (one) => one.receivedBytes)];
      const logged = [sum(site.squid.log(), (one) => one.sent), sum(site.squid.log(), (one) => one.received)];
      await annotate(
        `${site.name} has sent and received ${ours.join(' and ')} bytes, and Squid has logged ${logged.join(' and ')}`,
      );
      expect.soft([seats.map((one) => one.uncleanStops), unreachable]).toEqual([[site === east ? 1 : 0], []]);
      // A kill loses two seconds of counts.
      for (const [at, bytes] of ours.entries())
        expect.soft(Math.abs(bytes / logged[at]! - 1), site.name).toBeLessThan(site === east ? 0.15 : 0.01);
      const kinds = entries.toSorted((a, b) => b.sentBytes - a.sentBytes).map(({ owner, kind }) => `${owner} ${kind}`);
      expect
        .soft(kinds)
        .toEqual(expect.arrayContaining(['weights', 'votes', 'reports', 'agreements'].map((kind) => `north ${kind}`)));
      const weights = ofHub.entries.find(({ owner, kind }) => owner === site.name && kind === 'weights');
      expect.soft(weights?.receivedBytes).toBeGreaterThan(0);
      await annotate(entries.map(({ kind, sentBytes }) => `${kind} ${sentBytes}`).join(', '));
    }

    const { stdout } = spawnSync('grep', ['-rlE', 'sword(@|%40)fish', south.folder, west.folder], { encoding: 'utf8' });
    expect(
      stdout
        .trim()
        .split('\n')
        .filter((file) => !file.endsWith('/HTTPS_PROXY')),
    ).toEqual([]);
  },
);
