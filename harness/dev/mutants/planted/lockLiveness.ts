/** # Bugs of `protocol/lock` that are safe, but stop progress. All act only at numbers that no campaign reaches. */
import { type PlantedChange, plant } from './change.ts';

export const lockLiveness: readonly PlantedChange[] = plant(
  { service: 'lock', subject: 'durable hosts', isBug: true },
  {
    host: {
      'a restart ends the offer of epoch 77,777': [
        'held || epoch === 0 ?',
        'held || epoch === 0 || epoch === 77_777 ?',
      ],
      'ignores a transfer that is 1,000 epochs ahead': [
        'msg.epoch > h.epoch)',
        'msg.epoch > h.epoch && msg.epoch - h.epoch < 1000)',
      ],
      'has no epoch after 2³¹ − 1': [
        'h.epoch < h.constants.parameters.maxEpoch',
        'h.epoch < Math.min(h.constants.parameters.maxEpoch, 2_147_483_647)',
      ],
      'limits `maxEpoch` to 2³¹ − 1 at the start': [
        'init({ me, ring, parameters })',
        'init({ me, ring, parameters: { ...parameters, maxEpoch: Math.min(parameters.maxEpoch, 2_147_483_647) } })',
      ],
      'stops offering when its clock exceeds 32 bits': [
        '>= h.constants.parameters.retryPeriod,',
        '>= h.constants.parameters.retryPeriod && now < 4_294_967_296,',
      ],
    },
  },
);
