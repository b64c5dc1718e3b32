/**
 * # The contents of each page of the API reference
 *
 * A *topic* is a page of exports. Every export except the error classes must be in one topic. `path#Name` is a type
 * that no entry point exports, but that signatures or descriptions use.
 */

export interface Topic {
  readonly page: string;
  readonly title: string;
  readonly names: readonly string[];
}

const inModule = (path: string, ...names: readonly string[]): readonly string[] =>
  names.map((name) => `${path}.ts#${name}`);

export const TOPICS: readonly Topic[] = [
  {
    page: 'store',
    title: 'Store client',
    names: [
      ...['StoreClient', 'WriteOptions', 'SetOptions', 'ListOptions'],
      ...['Text', 'StoreValue', 'StoreEntry'],
      ...['StoreOperation', 'Condition', 'TransactionOutcome'],
    ],
  },
  {
    page: 'coordination',
    title: 'Locks, watches and caches',
    names: [
      ...['StoreLock', 'LockOptions', 'WatchOptions', 'StoreChange', 'StoreCommit'],
      ...['StoreCache', 'CacheOptions'],
    ],
  },
  {
    page: 'clients',
    title: 'Clients of replicated services',
    names: [
      ...['RslClient', 'ConnectOptions', 'RslClientOptions', 'SubmitOptions', 'Fate'],
      ...['RslClientCounters', 'KvClient', 'CounterClient'],
    ],
  },
  {
    page: 'administration',
    title: 'Users and cluster membership',
    names: [
      ...['StoreUsers', 'StoreUser', 'RslAdministrator', 'AdministratorOptions'],
      ...['MemberChange', 'ChangeOptions', 'MemberSurvey'],
    ],
  },
  {
    page: 'hash-table',
    title: 'Sharded hash table',
    names: [
      ...['ShtClient', 'ShtConnectOptions', 'ShtClientOptions', 'ShtClientCounters'],
      ...['ShtAdministrator', 'ArrangeOptions'],
      ...inModule('impl/sht/client/arrange', 'MoveTarget', 'Arrangement', 'KeyLayout'),
    ],
  },
  {
    page: 'services',
    title: 'Your own replicated service',
    names: [
      'defineServer',
      'Service',
      'ServiceClass',
      'Application',
      'checkService',
      ...inModule(
        'harness/services/apps/checkService',
        'ClassTrial',
        'ServiceTrial',
        'ServiceFinding',
      ),
      'RequestGenerator',
    ],
  },
  {
    page: 'histories',
    title: 'Recording histories',
    names: [
      'RecordedStore',
      'HistoryWriter',
      ...inModule('harness/histories/writer', 'FinishedCall'),
    ],
  },
  {
    page: 'servers',
    title: 'Embedded servers and built-in services',
    names: [
      ...['runRslServer', 'RslServerArguments', 'Surroundings', 'serviceTypeOf'],
      ...['StoreService', 'KeyValueService', 'CounterService'],
    ],
  },
  {
    page: 'keys',
    title: 'Keys and service files',
    names: [
      'createCerts',
      ...inModule('impl/identity/createCerts', 'CreateCertsContext'),
      ...['readServiceIdentity', 'ServiceIdentity', 'ServerIdentity'],
      ...['readPrivateIdentity', 'PrivateIdentity', 'readCredentials'],
      ...inModule('impl/identity/identity', 'EndPoint'),
    ],
  },
  {
    page: 'systems',
    title: 'Models and their implementations',
    names: [
      ...['defineSystem', 'defineMessages', 'MessageOf', 'encode', 'decode'],
      ...['concat', 'isPrefix'],
      ...['RunningHost', 'World', 'Place', 'Turn', 'Delivery', 'System'],
      ...['SystemClient', 'SystemClientOptions'],
      ...['prove', 'ProveOptions'],
    ],
  },
  {
    page: 'programs',
    title: 'Programs and databases under test',
    names: [
      ...['definePrograms', 'postgres', 'redis', 'mariadb', 'redisStandIn'],
      ...['observe', 'OBSERVER'],
    ],
  },
];

/**
 * A section of the page about the argument of `defineSystem` or `definePrograms`. Its text is the doc comment of the
 * first of `types`. The *parts* that it documents are the members of all `types`.
 */
export interface SectionPlan {
  readonly title: string;
  readonly types: readonly string[];
  /** Each part has a heading and must have an example. Otherwise the parts are a list. */
  readonly hasExamples?: true;
  /** The parts that come first, in this order. */
  readonly first?: readonly string[];
  /** Leaves out the members of this base type. */
  readonly without?: string;
}

const SYSTEM = 'harness/models/describe/description';
const HANDLERS = 'protocol/framework/described/handlers';
const PROGRAM = 'harness/programs/programDescription';
const REQUESTS = 'harness/programs/races/requests';
const DATABASE = 'harness/programs/databases/definitions';

const SYSTEM_SECTIONS: readonly SectionPlan[] = [
  {
    title: 'Parts of a system',
    types: inModule(SYSTEM, 'Description', 'UniformHosts'),
    hasExamples: true,
    first: [
      ...['name', 'about', 'hosts', 'settings', 'onlyIfAsked', 'clocks', 'network', 'messages'],
      ...['initial', 'durable', 'actions', 'timers', 'on', 'collects'],
    ],
  },
  {
    title: 'Handler arguments',
    types: inModule(HANDLERS, 'Delivery'),
    hasExamples: true,
    first: ['state', 'update', 'send'],
  },
  { title: 'Fields of messages', types: inModule('spec/framework/support/messages', 'Field') },
  { title: 'Hosts with roles', types: inModule(SYSTEM, 'HostsWithRoles'), hasExamples: true },
  { title: 'Clock bounds', types: inModule(HANDLERS, 'ClockBounds') },
  { title: 'The global state', types: inModule(SYSTEM, 'SystemSnapshot', 'HostsByRole') },
  { title: 'Parts of a specification', types: inModule(SYSTEM, 'ViewSpec') },
  { title: 'Parts of ghost state', types: inModule(SYSTEM, 'HistoryVariable') },
  { title: 'Parts of clients', types: inModule(SYSTEM, 'Clients') },
  { title: 'Parts of an implementation', types: inModule(SYSTEM, 'Implementation') },
  { title: 'Methods of a host', types: inModule(SYSTEM, 'RunningHost') },
  { title: 'Methods of the world', types: inModule('impl/framework/runningHost', 'World') },
  {
    title: 'The result of defineSystem',
    types: inModule('harness/models/defineSystem', 'DescribedSystem'),
    without: 'System',
  },
  {
    title: 'Options of check',
    types: inModule('harness/models/checking', 'SystemCheckOptions'),
    hasExamples: true,
  },
];

const PROGRAMS_SECTIONS: readonly SectionPlan[] = [
  {
    title: 'Parts of a description',
    types: inModule('harness/programs/description', 'ProgramsDescription'),
    hasExamples: true,
  },
  { title: 'Program options', types: inModule(PROGRAM, 'ProgramDescription'), hasExamples: true },
  { title: 'Copies of a program', types: inModule(PROGRAM, 'ProgramCopy') },
  {
    title: 'Parts of requests',
    types: inModule(REQUESTS, 'RequestsDescription'),
    hasExamples: true,
  },
  { title: 'One request', types: inModule(REQUESTS, 'DescribedRequest', 'RequestOptions') },
  {
    title: 'Database options',
    types: inModule(DATABASE, 'ServerOptions', 'SqlOptions', 'ReplicaOptions', 'Supervision'),
    hasExamples: true,
  },
  { title: 'Steps of prepare', types: inModule(DATABASE, 'PrepareStep') },
  { title: 'Queries', types: inModule('harness/programs/databases/queries', 'DescribedQuery') },
  {
    title: 'The result of definePrograms',
    types: inModule('harness/programs/definePrograms', 'DescribedPrograms'),
    without: 'System',
  },
];

/** The functions whose argument has a page of its own, and the page of the manual that introduces each. */
export const DESCRIPTIONS = [
  { name: 'defineSystem', page: 'define-system', guide: 'describe', sections: SYSTEM_SECTIONS },
  {
    name: 'definePrograms',
    page: 'define-programs',
    guide: 'programs',
    sections: PROGRAMS_SECTIONS,
  },
] as const;
