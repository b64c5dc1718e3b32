/** # Host parameters, which must be the same on all hosts of a service. */
export {
  COMPATIBLE,
  DEFAULT,
  PARAMETERS,
  type Parameters,
} from '../../spec/sht/parameters.ts';
