/** What the name of a column suggests. Names only raise or lower the evidence that its rows must give. Pure. */

/**
 * `patient` and `person`: it names people. `thing`: it may name people, animals or machines. `key`: it names something unknown. `place`: a hospital or
 * the like, whose number some exports use for the patient. `category`: new rows have the same values as old ones. `measure`: an amount.
 */
export type Sense = 'patient' | 'person' | 'thing' | 'key' | 'place' | 'category' | 'measure' | undefined;

const anyOf = (words: string): string => `(?:${words.trim().split(/\s+/).join('|')})`;

const PATIENT = anyOf(`
  patient(?:en|in|e)? paciente pacient paziente pacjenta? potilas hasta pasien пациента? 患者 病人 환자
  u?subj participante? teilnehmer deelnemer proband(?:en)? mrn nhs 被験者 受试者`);
const PERSON = anyOf('respondent ssn customer kunden? cliente? klant клиента? 顧客 客户 고객');
const THING = anyOf(`
  subject sujet sujeto soggetto person(?:a|ne|en)? individual user member student pupil child mother employee household family
  account donor speaker author writer reviewer player driver animal mouse rat cow dog machine device sensor engine vehicle serial
  session case fall record pseudonym id uu?id guid`);
const NUMBER = anyOf(
  'id uu?id guid no nr nbr num number nummer numero code codigo codice key name identifier identifiant номер 番号 编号 号 번호',
);
const PLACE = anyOf(
  'hospital hosp clinic klinik krankenhaus hopital site cent(?:er|re|ro) zentrum ward school station',
);
const CATEGORY = anyOf(`
  country nation state region province county district city town zip post(?:al|leitzahl)? plz cep cap land stadt ort pays ville
  pais ciudad product produkt produit producto prodotto sku item article artikel articulo ean upc brand marke make model store shop
  filiale category kategorie categorie categoria type typ tipo kind class status colou?r language icd\\d* diag(?:nosis|nose)? drg
  atc drug procedure department occupation species airline carrier origin dest(?:ination)? 商品 产品 邮编 郵便`);
const MEASURE = anyOf(`
  age alter edad eta idade leeftijd wiek возраст 年齢 年龄 height weight size length bmi income salary price cost amount count total
  score duration years? yr quarter months? weeks? days? hours? minutes? time date`);

const whole = (pattern: string): RegExp => new RegExp(`^${pattern}$`, 'u');
/** `patient`, `PatientenNr`, `id_del_paciente` and `study_patient_id`, but neither `patient_age` nor `cost_per_patient`. */
const nameOfOne = (stem: string): RegExp =>
  whole(`(?:(?:${NUMBER} ?(?:d[eiou]l? )?)?${stem}|(?:.* )?${stem}(?: ?${NUMBER})+)`);
const withWord = (stem: string): RegExp => whole(`(?:.* )?${stem}${NUMBER}?(?: .*)?`);

const SENSES: readonly (readonly [RegExp, Sense])[] = [
  [nameOfOne(PATIENT), 'patient'],
  [whole('(?:.* )?(?:pat|pt|subject) ?(?:id|uu?id|no|nr|number)'), 'patient'],
  [nameOfOne(PERSON), 'person'],
  [whole(`(?:.* )?(?:person|user|member|student|employee|donor|cust) ?(?:id|uu?id|no|nr|number)`), 'person'],
  [nameOfOne(THING), 'thing'],
  [withWord(PLACE), 'place'],
  [withWord(CATEGORY), 'category'],
  [whole('(?:.* (?:id|uu?id|guid)|id .*)'), 'key'],
  [withWord(MEASURE), 'measure'],
];

/** `patientID` and `Patient-Id` both have the words patient and id. Accents of Latin letters are removed. */
export const wordsOf = (name: string): readonly string[] =>
  name
    .slice(0, 100)
    .normalize('NFD')
    .replaceAll(/(?<=[a-z])\p{M}/giu, '')
    .normalize('NFC')
    .replaceAll(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ')
    .toLowerCase()
    .match(/\p{L}+/gu) ?? [];

export function senseOf(name: string): Sense {
  const words = wordsOf(name).join(' ');
  return SENSES.find(([pattern]) => pattern.test(words))?.[1];
}

export const isPerson = (sense: Sense): boolean => sense === 'patient' || sense === 'person';

/** Whether the name rules out an amount and a category. */
export const isKey = (sense: Sense): boolean => isPerson(sense) || sense === 'thing' || sense === 'key';
