import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { ENGLISH_BASES, MULTILINGUAL_BASES } from '../../../../src/cli/data/texts/bases.ts';
import { hasOtherLanguages } from '../../../../src/cli/data/texts/language.ts';
import { run } from '../../../../src/cli/run.ts';
import { csv, homeWith } from './files.ts';

describe('the language of a text', () => {
  it.each([
    'Приложение закрывается при запуске',
    'отлично',
    '我的iPhone 15无法充电',
    'لم يصل الطلب بعد',
    'Das Paket ist leider nicht angekommen',
    'DAS PAKET IST NICHT DA',
    'No puedo entrar en mi cuenta',
    'Uygulama açılırken kapanıyor',
    "Je n'ai pas reçu ma commande",
  ])('is not English in "%s"', (text) => {
    expect(hasOtherLanguages([text])).toBe(true);
  });

  it.each([
    'Müller sent AB-12 to the café 🙂',
    'SKU DE-4711-EN, XL/2 10µF 5Ω',
    'José de la Cruz and Søren Åberg asked for a refund',
    'Thanks, Иван Петров',
    'Order from 王小明 is late',
    '😍😍 ❤️ ℹ️ ¯\\_(ツ)_/¯ 𝐰𝐨𝐰 𝐧𝐢𝐜𝐞',
    'Lancôme La Vie Est Belle Eau de Parfum',
    "we've seen www.el.es/de/la",
    '4711',
    '',
  ])('is English in "%s"', (text) => {
    expect(hasOtherLanguages([text])).toBe(false);
  });

  it('does not decide for a file if few texts have it', () => {
    expect(hasOtherLanguages([...Array(30).fill('Where is my card?'), 'Wo ist meine Karte?'])).toBe(false);
  });
});

describe('the base for a file of texts', () => {
  const russian = (row: number): string => `Прошу изменить адрес доставки и жду уже ${row} дней`;
  const english = (row: number): string => `Please change the address on my order ${row}`;
  const everyFourthLong = (row: number): string => `${english(row)} `.repeat(row % 4 === 0 ? 45 : 1);

  async function murmur(command: string, text: (row: number) => string, ...words: string[]) {
    const io = await homeWith({ 'a.csv': csv({ text, label: (row) => (row % 3 === 0 ? 'app' : 'account') }) });
    const code = await run([command, 'a.csv', '--text', 'text', '--label', 'label', ...words], io);
    expect(code, io.written.err()).toBe(0);
    return { out: io.written.out(), all: (io.written.out() + io.written.err()).replaceAll(/\s+/g, ' ') };
  }
  const hubIn = ({ out }: { out: string }): string => parse(out).spec.architecture.pretrained.hub;

  it('is the English one for English, without a note', async () => {
    const result = await murmur('train', english, '--dry-run');
    expect(hubIn(result)).toBe(ENGLISH_BASES.usual.hub);
    expect(result.all).not.toMatch(/English|tokens/);
  });

  it('is multilingual for Russian, with a note', async () => {
    const result = await murmur('train', russian, '--dry-run');
    expect(hubIn(result)).toBe(MULTILINGUAL_BASES.usual.hub);
    expect(result.all).toContain('so the base is a multilingual one');
  });

  it('is that of --base, with advice that ends the note', async () => {
    const result = await murmur('train', russian, '--dry-run', '--base', ENGLISH_BASES.usual.hub);
    expect(hubIn(result)).toBe(ENGLISH_BASES.usual.hub);
    const [, advised] = /knows only English.* set --base to (\S+)\./.exec(result.all)!;
    expect((await murmur('train', russian, '--dry-run', '--base', advised!)).all).not.toContain('English');
  });

  it.each([[[]], [['--schema']]])('is the same in murmur data %j', async (words) => {
    expect((await murmur('data', russian, ...words)).out).toContain(MULTILINGUAL_BASES.usual.hub);
  });

  it('has a note on long texts, which is an estimate without the hub, and whose advice ends it', async () => {
    const note = 'only the first 256 tokens, so an estimated 25 % of the texts (15 of 60) are cut';
    expect((await murmur('data', everyFourthLong)).all).toContain(note);
    const { all } = await murmur('train', everyFourthLong, '--dry-run');
    expect(all).toContain(note);
    const [, advised] = /to read 512 tokens, set --base to (\S+)\./.exec(all)!;
    expect((await murmur('train', everyFourthLong, '--dry-run', '--base', advised!)).all).not.toContain('are cut');
  });
});
