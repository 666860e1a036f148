const DAY = '(0[1-9]|1[0-2])-(0[1-9]|1\\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31';
const LEAP_YEAR = '[12]\\d(0[48]|[2468][048]|[13579][26])|(1[26]|2[048])00';
const DATE = `([1-9]\\d{3}-(${DAY})|(${LEAP_YEAR})-02-29)`;
const MINUTE = '([01]\\d|2[0-3]):[0-5]\\d';
const TIME = `${MINUTE}:[0-5]\\d(\\.\\d{1,6})?(Z|[+-]${MINUTE})`;
const HOURS = 'T(\\d+H(\\d+M(\\d+S)?)?|\\d+M(\\d+S)?|\\d+S)';
const LABEL = '[a-z0-9](-?[a-z0-9]){0,23}';
const HOST = `${LABEL}(\\.${LABEL}){0,4}`;
const OCTET = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)';
const HEX = '[0-9a-fA-F]';
const GROUP = `${HEX}{1,4}`;
const PATH = `([\\w.~!$&'()*+,;=:@/?-]|%${HEX}{2})*`;

/** For each value of `format`, a pattern of its usual spellings. */
export const FORMATS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    date: DATE,
    time: TIME,
    'date-time': `${DATE}T${TIME}`,
    duration: `P(\\d+W|${HOURS}|(\\d+Y(\\d+M(\\d+D)?)?|\\d+M(\\d+D)?|\\d+D)(${HOURS})?)`,
    email: `[\\w+-]+(\\.[\\w+-]+)*@(${LABEL}\\.){1,4}[a-z]{2,12}`,
    hostname: HOST,
    ipv4: `${OCTET}(\\.${OCTET}){3}`,
    ipv6: `${GROUP}(:${GROUP}){7}|(${GROUP}(:${GROUP}){0,2})?::(${GROUP}(:${GROUP}){0,3})?`,
    uuid: `${HEX}{8}(-${HEX}{4}){3}-${HEX}{12}`,
    uri: `[a-z][a-z0-9]{1,11}://${HOST}(:[1-5]?\\d{1,4})?([/?]${PATH})?(#${PATH})?`,
  }).map(([name, pattern]) => [name, `^(${pattern})$`]),
);

/** Zod's pattern for e-mail addresses has started with these lookaheads in many versions. All addresses of our format match it. */
export const ZOD_EMAIL =
  "^(?!\\.)(?!.*\\.\\.)([A-Za-z0-9_'+\\-\\.]*)[A-Za-z0-9_+-]@([A-Za-z0-9][A-Za-z0-9\\-]*\\.)+[A-Za-z]{2,}$";
