/** Rules for the settings of fine-tuning: lengths, epochs, schedules and existing adapters. */
import { has, type Rule } from '../rules.ts';
import { type Circumstance, isTask, refuse } from './pretrained-rules.ts';

const LORA = 'architecture.pretrained.lora';
const ADAPTER = 'architecture.pretrained.adapter';
const QUANTIZED = `${LORA}.quantizedBase`;
const EPOCHS = 'learning.epochs';
const ACCUMULATION = 'learning.gradientAccumulationSteps';
const SCHEDULE = 'learning.optimizer.schedule';

const WITHOUT_LORA: Circumstance = {
  cel: `(!${has(LORA)})`,
  words: `without ${LORA}`,
};
const WITHOUT_GENERATION: Circumstance = {
  cel: `(!${isTask('generation')})`,
  words: 'without task: generation',
};
const WITH_PRIVACY: Circumstance = {
  cel: has('learning.privacy'),
  words: 'with learning.privacy',
};
const WITHOUT_GOSSIP: Circumstance = {
  cel: `(${has('learning.strategy')} && self.learning.strategy != 'gossip')`,
  words: 'with another strategy than gossip',
};
const WITH_OWN_ROWS: Circumstance = {
  cel: `(${has('data.partition')} && self.data.partition == 'own')`,
  words: 'with data.partition: own',
};
const WITHOUT_END: Circumstance = {
  cel: `(!${has(EPOCHS)} && !${WITH_PRIVACY.cel})`,
  words: 'without a last step',
};
const WITH_QUANTIZED_BASE: Circumstance = {
  cel: `(${has(QUANTIZED)} && self.${QUANTIZED})`,
  words: `with ${QUANTIZED}`,
};
const WITH_SCHEDULE: Circumstance = {
  cel: has(SCHEDULE),
  words: `with ${SCHEDULE}`,
};

export const loraRules: readonly Rule[] = [
  ...refuse(
    [EPOCHS, ACCUMULATION, SCHEDULE, 'learning.optimizer.warmupSteps', 'learning.optimizer.nesterov'],
    WITHOUT_LORA,
    ': remove it.',
  ),
  ...refuse([`${LORA}.maxLength`], WITHOUT_GENERATION, ', since an encoder has a length of its own: remove it.'),
  ...refuse(['data.tokenization', 'architecture.pretrained.chatTemplate'], WITHOUT_GENERATION, ': remove it.'),
  ...refuse([`${ADAPTER}.upload`], WITHOUT_LORA, ', since only validators that train take uploads: use hub or claim.'),
  ...refuse([ACCUMULATION], WITH_PRIVACY, ', whose samplingRate replaces it: remove it.'),
  ...refuse([EPOCHS], WITH_OWN_ROWS, ', where no validator knows all rows: set learning.earlyStopping instead.'),
  ...refuse([EPOCHS], WITHOUT_GOSSIP, ': remove one of them.'),
  ...refuse([SCHEDULE], WITHOUT_END, `: set ${EPOCHS}, or use decaySteps.`),
  ...refuse(['learning.optimizer.decaySteps'], WITH_SCHEDULE, ': remove one of them.'),
  ...refuse(['learning.audit'], WITH_QUANTIZED_BASE, ', which has no exact arithmetic: remove one of them.'),
  {
    cel: `!${WITH_QUANTIZED_BASE.cel} || ${has('architecture.pretrained.quantize')}`,
    says: `${QUANTIZED} needs architecture.pretrained.quantize: set it to int8 or int4.`,
    at: '.architecture',
  },
  {
    cel: `!${has(ADAPTER)} || !has(self.pipeline) || ${isTask('generation')}`,
    says: `pipeline runs ${ADAPTER} only with task: generation: remove one of them.`,
    at: '.pipeline',
  },
  {
    cel: `!${has(ADAPTER)} || ${has(LORA)} || ${isTask('generation')} || ${isTask('embedding')}`,
    says: `${ADAPTER} brings no head for labels: set data and ${LORA} to train one, or set task to generation or embedding.`,
    at: '.architecture',
  },
];
