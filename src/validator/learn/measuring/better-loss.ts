/** A version replaces the best one only if it lowers a validator's loss by this share. Less is noise, and would reload all servers. */
export const MIN_GAIN = 0.001;

/** The loss that a better version stays below. @param minDelta that of `learning.earlyStopping` */
export const betterThan = (loss: number, minDelta = '0'): number =>
  Math.min(loss * (1 - Math.sign(loss) * MIN_GAIN), loss - Number(minDelta));
