import { expect, it } from 'vitest';
import {
  DoubleVoteError,
  exportHistory,
  importHistory,
  ProtectionStore,
  parseHistory,
  protectionFolder,
} from '../../../../../src/network/trust/index.ts';
import { folder, key, versionCid } from '../fixtures.ts';

const intent = (age: number, version = 1) => ({ network: 'n', model: 'm', age, version: versionCid(version) });
const open = async (dir: string, publicKey: string) =>
  ProtectionStore.open(await protectionFolder(dir, publicKey), publicKey);

it('moves the votes of all keys to another signer, which then refuses to contradict them', async () => {
  const [from, to] = [await folder(), await folder()];
  const [one, two] = [key(1).publicKey, key(2).publicKey];
  const first = await open(from, one);
  await first.protect(intent(100), () => 0);
  await (await open(from, two)).protect(intent(300), () => 0);
  const history = parseHistory(JSON.stringify(await exportHistory(from)), 'the file');
  expect(history).toMatchObject({ keys: [{ publicKey: one }, { publicKey: two, votes: [intent(300)] }] });
  await first.protect(intent(200), () => 0); // it can go on

  // What the other signer knows already stays.
  await (await open(to, two)).protect(intent(400), () => 0);
  await importHistory(to, history);
  await expect((await open(to, one)).protect(intent(100, 2), () => 0)).rejects.toThrow(DoubleVoteError);
  const again = await open(to, two);
  await expect(again.protect(intent(300, 2), () => 0)).rejects.toThrow(DoubleVoteError);
  await expect(again.protect(intent(400, 2), () => 0)).rejects.toThrow(DoubleVoteError);
  await expect(again.protect(intent(500, 2), () => 'yes')).resolves.toBe('yes');
});

it.each([
  ['not JSON', '{', /is not JSON/],
  ['of another kind', '{"format":"x"}', /format/],
  ['of a newer version', '{"format":"murmuration-vote-history","v":2,"keys":[]}', /v: /],
])('refuses a file that is %s', (_what, text, message) => {
  expect(() => parseHistory(text, 'the file')).toThrow(message);
});
