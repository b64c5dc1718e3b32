/** # Host parameters, of which only the tunable ones may differ within a service. */
export {
  COMPATIBLE,
  DEFAULT,
  PARAMETERS,
  type Parameters,
} from '../../spec/sht/parameters.ts';
