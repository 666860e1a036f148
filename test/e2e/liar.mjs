// Makes a validator an attacker. The name of its pod selects the attack: liar-noise sends noise. The attacks are those of
// bench/learning/attackers.ts, but the attacker knows only the honest models that it has received recently.
import { hostname } from 'node:os';
import { Guard } from '/app/dist/ml/learning/exchange/guard.js';
import { Participant } from '/app/dist/ml/learning/exchange/participant.js';
import { CompiledModel } from '/app/dist/ml/learning/runtime/compiled-model.js';

/** Number of classes. */
const CLASSES = 10;
/** Number of received models to remember. */
const REMEMBERED = 8;
const { message, merge, update } = Participant.prototype;

/** Sends the weights that `craft` returns, with the model's real age. */
const sending = (craft) => () => {
  Participant.prototype.message = function lie(...words) {
    const { flat } = this.own;
    const honestly = flat.slice();
    flat.set(craft(honestly));
    try {
      return message.apply(this, words);
    } finally {
      flat.set(honestly);
    }
  };
};

const heard = [];
function listen() {
  const { judge } = Guard.prototype;
  Guard.prototype.judge = function remember(own, theirs, ...more) {
    heard.push(theirs.slice());
    if (heard.length > REMEMBERED) heard.shift();
    return judge.call(this, own, theirs, ...more);
  };
}
/** The mean of each weight over the received models. */
const mean = (of) => of.map((_, i) => heard.reduce((sum, model) => sum + model[i], 0) / heard.length);
const deviation = (of) => {
  const middle = mean(of);
  return of.map((_, i) => Math.sqrt(heard.reduce((sum, model) => sum + (model[i] - middle[i]) ** 2, 0) / heard.length));
};
const normal = () => Math.sqrt(-2 * Math.log(1 - Math.random())) * Math.cos(2 * Math.PI * Math.random());

const ATTACKS = {
  'sign-flip': sending((own) => own.map((w) => -4 * w)),
  noise: sending((own) => {
    const size = 3 * Math.sqrt(own.reduce((sum, w) => sum + w * w, 0) / own.length);
    return own.map((w) => w + size * normal());
  }),
  alie: () => {
    listen();
    sending((own) => {
      if (heard.length === 0) return own;
      const [middle, width] = [mean(own), deviation(own)];
      return middle.map((m, i) => m - 1.5 * width[i]);
    })();
  },
  ipm: () => {
    listen();
    sending((own) => (heard.length === 0 ? own : mean(own).map((m) => -0.5 * m)))();
  },
  'label-roll': () => {
    const { step } = CompiledModel.prototype;
    CompiledModel.prototype.step = function lie(features, labels, age) {
      return step.call(
        this,
        features,
        labels.map((label) => (label + 1) % CLASSES),
        age,
      );
    };
  },
  replay: () => {
    let old;
    let updates = 0;
    Participant.prototype.update = function remember() {
      if (updates++ === 5) old = this.own.flat.slice();
      return update.call(this);
    };
    sending((own) => old ?? own)();
  },
  copy: () => {
    let last;
    Participant.prototype.merge = function remember(bytes, ...more) {
      last = bytes.slice();
      return merge.call(this, bytes, ...more);
    };
    Participant.prototype.message = function lie(...words) {
      return last ?? message.apply(this, words);
    };
  },
  // Claims to train but only merges: its age grows, and it serves the average of the received models.
  'free-rider': () => {
    CompiledModel.prototype.step = () => 0;
  },
};

// The signer in the same pod has the same image, but does not train.
ATTACKS[hostname().replace(/^liar-/, '')]?.();
