/** # Released adapter for a `SystemModel` whose ghost state is derived from the packets sent */
import type { SystemRefinement } from '../../refinement/framework/systemRefinement.ts';
import { SystemModel, type SystemModelOptions } from '../search/explorer/hosts/systemModel.ts';

export type { InitialSystemState } from '../search/explorer/hosts/systemModel.ts';

export type GhostModelOptions<State, Message, Ghost> = SystemModelOptions<
  State,
  Message,
  Ghost,
  unknown
>;

export class GhostModel<State, Message, Ghost, Spec> extends SystemModel<
  State,
  Message,
  Ghost,
  Spec
> {
  constructor(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    options: GhostModelOptions<State, Message, Ghost> = {},
  ) {
    super(refinement, { ghost: 'packets', countsIdle: false, restarts: 0, ...options });
  }
}
