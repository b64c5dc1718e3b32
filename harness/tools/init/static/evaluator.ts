/**
 * # Static evaluation of JavaScript
 *
 * Propagates constants through a syntax tree, and through calls of the project's own functions. It has no effects, and
 * whatever it does not model is unknown. Both branches of an undecided condition are visited, and what they change
 * becomes unknown.
 */
import type * as Ast from 'acorn';
import { bounded, memberOf } from './builtIns.ts';
import {
  callOf,
  concatenate,
  External,
  fieldOf,
  functionOf,
  isKnown,
  listOf,
  type Model,
  StaticObject,
  UNKNOWN,
  type Value,
} from './values.ts';

const MAX_STEPS = 400_000;

type Scope = StaticObject;
type ClassMember = Ast.MethodDefinition | Ast.PropertyDefinition;
type Loop = Extract<Ast.Statement, { type: `${'For' | 'While' | 'Do'}${string}` }>;
type Binder = (target: Ast.AnyNode, value: Value) => void;

/** The state of one call. */
interface Frame {
  /** The values that it may return. */
  readonly results: Value[];
}

const truthOf = (value: Value): boolean | undefined => (isKnown(value) ? !!value : undefined);

const merged = ([first, ...rest]: readonly Value[]): Value =>
  rest.every((each) => each === first) ? first : UNKNOWN;

function binary(operator: string, left: Value, right: Value): Value {
  if (!isKnown(left) || !isKnown(right)) return UNKNOWN;
  if (operator === '+')
    return typeof left === 'string' || typeof right === 'string'
      ? concatenate([left, right])
      : UNKNOWN;
  if (operator === '>' && typeof left === 'number' && typeof right === 'number')
    return left > right;
  // `===` and `!==` compare any values. `==` and `!=` are modelled only without coercion.
  const isComparable = operator.length === 3 || typeof left === typeof right;
  if (!/^[=!]==?$/.test(operator) || !isComparable) return UNKNOWN;
  return (left === right) === operator.startsWith('=');
}

/** Throws a RangeError if the code takes too many steps, or is nested too deeply. */
export class Evaluator {
  /** The number of undecided conditions around the current node. */
  uncertainty = 0;
  /** The functions that are being evaluated. The result of a recursive call is unknown. */
  readonly #active = new Set<Ast.Node>();
  readonly #model: Model;
  #steps = 0;

  constructor(model: Model) {
    this.#model = model;
  }

  /** Marks an object as created under the current conditions. */
  created<Created extends StaticObject>(object: Created): Created {
    object.uncertainty = this.uncertainty;
    return object;
  }

  /** True if a change to the object is certain: no further undecided condition has begun since it was created. */
  isCertainFor = (object: StaticObject): boolean => this.uncertainty <= object.uncertainty;

  /** Evaluates with another number of undecided conditions, by default one more. */
  under<Result>(evaluate: () => Result, uncertainty = this.uncertainty + 1): Result {
    const previous = this.uncertainty;
    this.uncertainty = uncertainty;
    const result = evaluate();
    this.uncertainty = previous;
    return result;
  }

  /** Returns true if the statements certainly return. */
  run(nodes: readonly Ast.AnyNode[], scope: Scope, frame: Frame = { results: [] }): boolean {
    for (const node of nodes) {
      if (node.type === 'FunctionDeclaration' && node.id)
        scope.fields.set(node.id.name, this.#function(node, scope));
      if (node.type === 'VariableDeclaration')
        for (const { id } of node.declarations)
          if (id.type === 'Identifier' && !scope.fields.has(id.name))
            scope.fields.set(id.name, undefined);
    }
    return nodes.some((node) => {
      const count = frame.results.length;
      const hasReturned = this.#statement(node, scope, frame);
      // What follows a conditional `return` is conditional too, until the call ends.
      if (!hasReturned && frame.results.length > count) this.uncertainty++;
      return hasReturned;
    });
  }

  #scope = (parent: Scope): Scope => this.created(new StaticObject({}, parent));

  /** Evaluates statements that may or may not run. Returns false, since none of them certainly returns. */
  #maybe(nodes: readonly (Ast.AnyNode | null | undefined)[], scope: Scope, frame: Frame): false {
    for (const node of nodes) if (node) this.under(() => this.#statement(node, scope, frame));
    return false;
  }

  #statement(node: Ast.AnyNode, scope: Scope, frame: Frame): boolean {
    switch (node.type) {
      case 'VariableDeclaration':
        for (const { id, init } of node.declarations)
          this.#declare(id, init ? this.evaluate(init, scope) : undefined, scope);
        return false;
      case 'ClassDeclaration':
        scope.fields.set(node.id?.name ?? 'default', this.#class(node, scope));
        return false;
      case 'ExpressionStatement':
        this.evaluate(node.expression, scope);
        return false;
      case 'ReturnStatement':
        frame.results.push(node.argument ? this.evaluate(node.argument, scope) : undefined);
        return true;
      // These count as a return from the loop's body, which `#loop` evaluates in a frame of its own.
      case 'ContinueStatement':
      case 'BreakStatement':
        frame.results.push(UNKNOWN);
        return true;
      case 'BlockStatement':
        return this.run(node.body, this.#scope(scope), frame);
      case 'TryStatement':
        return this.#statement(node.block, scope, frame);
      case 'IfStatement': {
        const truth = truthOf(this.evaluate(node.test, scope));
        if (truth === undefined)
          return this.#maybe([node.consequent, node.alternate], scope, frame);
        const branch = truth ? node.consequent : node.alternate;
        return !!branch && this.#statement(branch, scope, frame);
      }
      case 'SwitchStatement': {
        const statements = node.cases.flatMap(({ consequent }) => consequent);
        return this.#maybe(statements.filter(isNoBreak), scope, frame);
      }
      case 'ForOfStatement':
      case 'ForInStatement':
      case 'ForStatement':
      case 'WhileStatement':
      case 'DoWhileStatement':
        return this.#loop(node, scope, frame);
      default:
        return false;
    }
  }

  #loop(node: Loop, scope: Scope, frame: Frame): false {
    const items = node.type === 'ForOfStatement' ? this.evaluate(node.right, scope) : UNKNOWN;
    const target =
      'left' in node && node.left.type === 'VariableDeclaration' && node.left.declarations[0]?.id;
    const body: Frame = { results: [] };
    for (const item of Array.isArray(items) ? [...items] : ([UNKNOWN] as const)) {
      const inner = this.#scope(scope);
      if (target) this.#declare(target, item, inner);
      const isCertain = Array.isArray(items) && body.results.length === 0;
      this.under(() => this.run([node.body], inner, body), this.uncertainty + Number(!isCertain));
    }
    if (body.results.some((each) => each !== UNKNOWN)) frame.results.push(UNKNOWN);
    return false;
  }

  #declare(pattern: Ast.AnyNode, value: Value, scope: Scope): void {
    this.#destructure(pattern, value, scope, (target, part) => {
      if (target.type === 'Identifier') scope.fields.set(target.name, part);
    });
  }

  #assign(pattern: Ast.AnyNode, value: Value, scope: Scope): void {
    this.#destructure(pattern, value, scope, (target, part) => {
      if (target.type !== 'Identifier' && target.type !== 'MemberExpression') return;
      const [owner, key] =
        target.type === 'Identifier'
          ? [scope.ownerOf(target.name), target.name]
          : [this.evaluate(target.object, scope), this.#key(target, scope)];
      if (owner instanceof StaticObject && typeof key === 'string')
        owner.fields.set(key, this.isCertainFor(owner) ? part : UNKNOWN);
    });
  }

  #destructure(pattern: Ast.AnyNode, value: Value, scope: Scope, bind: Binder): void {
    const visit: Binder = (target, part) => this.#destructure(target, part, scope, bind);
    if (pattern.type === 'AssignmentPattern')
      visit(pattern.left, value === undefined ? this.evaluate(pattern.right, scope) : value);
    else if (pattern.type === 'RestElement') visit(pattern.argument, UNKNOWN);
    else if (pattern.type === 'ArrayPattern') {
      for (const [index, element] of pattern.elements.entries())
        if (element) visit(element, fieldOf(value, String(index)));
    } else if (pattern.type === 'ObjectPattern') {
      for (const each of pattern.properties) {
        const key = each.type === 'Property' ? this.#key(each, scope) : UNKNOWN;
        visit(
          each.type === 'Property' ? each.value : each,
          key === UNKNOWN ? key : fieldOf(value, key),
        );
      }
    } else bind(pattern, value);
  }

  #key(
    node: Ast.MemberExpression | Ast.Property | Ast.AssignmentProperty | ClassMember,
    scope: Scope,
  ): string | typeof UNKNOWN {
    const key = node.type === 'MemberExpression' ? node.property : node.key;
    return !node.computed && 'name' in key ? key.name : concatenate([this.evaluate(key, scope)]);
  }

  #function(node: Ast.Function, outer: Scope): StaticObject {
    const call = (args: readonly Value[], self: Value): Value => {
      if (this.#active.has(node)) return UNKNOWN;
      const scope = this.#scope(outer);
      if (node.type !== 'ArrowFunctionExpression') scope.fields.set('this', self ?? UNKNOWN);
      this.#active.add(node);
      for (const [index, parameter] of node.params.entries())
        this.#declare(parameter, args[index], scope);
      const frame: Frame = { results: [] };
      if (node.body.type !== 'BlockStatement') frame.results.push(this.evaluate(node.body, scope));
      else if (!this.run(node.body.body, scope, frame)) frame.results.push(undefined);
      this.#active.delete(node);
      return merged(frame.results);
    };
    return this.created(
      functionOf((args, self) => this.under(() => call(args, self), this.uncertainty)),
    );
  }

  #class(node: Ast.Class, outer: Scope): StaticObject {
    const base = node.superClass ? this.evaluate(node.superClass, outer) : undefined;
    const inherited = fieldOf(base, 'prototype');
    const prototype = new StaticObject(
      {},
      inherited instanceof StaticObject ? inherited : undefined,
    );
    const result = this.created(new StaticObject({ prototype }));
    const scope = new StaticObject({ super: base, this: result }, outer);
    const members = node.body.body.filter((each) => each.type !== 'StaticBlock');
    const define = (target: StaticObject, member: ClassMember, inner: Scope): void => {
      const key = this.#key(member, inner);
      const isAccessor = member.type === 'MethodDefinition' && /^[gs]et$/.test(member.kind);
      const value = member.value ? this.evaluate(member.value, inner) : undefined;
      if (key !== UNKNOWN) target.fields.set(key, isAccessor ? UNKNOWN : value);
    };
    prototype.isOpen = base === UNKNOWN;
    if (base instanceof StaticObject) result.parent = base;
    if (node.id) scope.fields.set(node.id.name, result);
    for (const member of members)
      if (member.static || member.type === 'MethodDefinition')
        define(member.static ? result : prototype, member, scope);
    result.call = (args, self) => {
      if (!(self instanceof StaticObject)) return UNKNOWN;
      for (const member of members)
        if (!member.static && member.type === 'PropertyDefinition')
          define(self, member, new StaticObject({ this: self }, scope));
      callOf(prototype.fields.has('constructor') ? prototype.get('constructor') : base, args, self);
      return self;
    };
    return result;
  }

  #list(nodes: readonly (Ast.AnyNode | null)[], scope: Scope): Value[] {
    return bounded(
      nodes.flatMap((node): readonly Value[] => {
        if (node?.type !== 'SpreadElement') return [node && this.evaluate(node, scope)];
        const items = this.evaluate(node.argument, scope);
        return Array.isArray(items) ? items : [UNKNOWN];
      }),
    );
  }

  #object({ properties }: Ast.ObjectExpression, scope: Scope): StaticObject {
    const object = this.created(new StaticObject());
    for (const each of properties) {
      if (each.type === 'SpreadElement') object.assign(this.evaluate(each.argument, scope));
      else {
        const key = this.#key(each, scope);
        const value = each.kind === 'init' ? this.evaluate(each.value, scope) : UNKNOWN;
        if (key === UNKNOWN) object.isOpen = true;
        else object.fields.set(key, value);
      }
    }
    return object;
  }

  #member(node: Ast.MemberExpression, object: Value, scope: Scope): Value {
    const key = this.#key(node, scope);
    if (key === UNKNOWN || node.object.type === 'Super') return UNKNOWN;
    return memberOf(object, key, this.uncertainty === 0);
  }

  #call(node: Ast.CallExpression | Ast.NewExpression, scope: Scope): Value {
    const { callee } = node;
    const isMethod = callee.type === 'MemberExpression';
    const self = isMethod ? this.evaluate(callee.object, scope) : undefined;
    const target = isMethod ? this.#member(callee, self, scope) : this.evaluate(callee, scope);
    const args = this.#list(node.arguments, scope);
    if (callee.type === 'Identifier' && callee.name === '__decorateClass') return decorate(args);
    if (node.type === 'CallExpression')
      return callOf(target, args, callee.type === 'Super' ? scope.get('this') : self);
    const prototype = fieldOf(target, 'prototype');
    const parent = prototype instanceof StaticObject ? prototype : undefined;
    const instance = this.created(new StaticObject({}, parent));
    return callOf(target, args, instance) ?? instance;
  }

  #logical({ operator, left, right }: Ast.LogicalExpression, scope: Scope): Value {
    const value = this.evaluate(left, scope);
    if (!isKnown(value)) return merged([UNKNOWN, this.under(() => this.evaluate(right, scope))]);
    const isDecided =
      operator === '??' ? value !== undefined && value !== null : !!value === (operator === '||');
    return isDecided ? value : this.evaluate(right, scope);
  }

  #conditional({ test, consequent, alternate }: Ast.ConditionalExpression, scope: Scope): Value {
    const truth = truthOf(this.evaluate(test, scope));
    if (truth !== undefined) return this.evaluate(truth ? consequent : alternate, scope);
    return merged(this.under(() => this.#list([consequent, alternate], scope)));
  }

  #unary({ operator, argument }: Ast.UnaryExpression, scope: Scope): Value {
    const value = this.evaluate(argument, scope);
    if (operator === 'void') return undefined;
    if (operator === '+') return this.#model('Number', [value]);
    return operator === '!' && isKnown(value) ? !value : UNKNOWN;
  }

  #variable(name: string, scope: Scope): Value {
    if (name === 'undefined') return undefined;
    return scope.ownerOf(name) ? scope.get(name) : new External(name, this.#model);
  }

  evaluate(node: Ast.AnyNode, scope: Scope): Value {
    if (++this.#steps > MAX_STEPS) throw new RangeError('Static evaluation takes too many steps');
    switch (node.type) {
      case 'Literal':
        return node.regex || node.bigint ? UNKNOWN : (node.value as Value);
      case 'TemplateLiteral': {
        const values = this.#list(node.expressions, scope);
        return concatenate(
          node.quasis.flatMap(({ value, tail }, index) => [
            value.cooked,
            tail ? '' : values[index],
          ]),
        );
      }
      case 'Identifier':
        return this.#variable(node.name, scope);
      case 'ThisExpression':
        return scope.get('this');
      case 'Super':
        return scope.get('super');
      case 'MetaProperty':
        return this.#variable(`${node.meta.name}.${node.property.name}`, scope);
      case 'ImportExpression':
        return callOf(scope.get('import'), [this.evaluate(node.source, scope)]);
      case 'ArrayExpression':
        return this.#list(node.elements, scope);
      case 'ObjectExpression':
        return this.#object(node, scope);
      case 'FunctionExpression':
      case 'FunctionDeclaration':
      case 'ArrowFunctionExpression':
        return this.#function(node, scope);
      case 'ClassExpression':
      case 'ClassDeclaration':
        return this.#class(node, scope);
      case 'MemberExpression':
        return this.#member(node, this.evaluate(node.object, scope), scope);
      case 'CallExpression':
      case 'NewExpression':
        return this.#call(node, scope);
      default:
        return this.#operation(node, scope);
    }
  }

  #operation(node: Ast.AnyNode, scope: Scope): Value {
    switch (node.type) {
      case 'AwaitExpression':
        return this.evaluate(node.argument, scope);
      case 'ChainExpression':
        return this.evaluate(node.expression, scope);
      case 'SequenceExpression':
        return this.#list(node.expressions, scope).at(-1);
      case 'LogicalExpression':
        return this.#logical(node, scope);
      case 'ConditionalExpression':
        return this.#conditional(node, scope);
      case 'UnaryExpression':
        return this.#unary(node, scope);
      case 'BinaryExpression':
        return binary(
          node.operator,
          this.evaluate(node.left, scope),
          this.evaluate(node.right, scope),
        );
      case 'UpdateExpression':
        this.#assign(node.argument, UNKNOWN, scope);
        return UNKNOWN;
      case 'AssignmentExpression': {
        const right = this.evaluate(node.right, scope);
        const value = node.operator === '=' ? right : UNKNOWN;
        this.#assign(node.left, value, scope);
        return value;
      }
      default:
        return UNKNOWN;
    }
  }
}

const isNoBreak = ({ type }: Ast.Node): boolean => type !== 'BreakStatement';

/** Records what esbuild's helper for TypeScript's decorators would apply. */
function decorate([decorators, target, key = '']: readonly Value[]): Value {
  if (target instanceof StaticObject && typeof key === 'string')
    target.decorators.set(key, listOf(decorators));
  return target;
}
