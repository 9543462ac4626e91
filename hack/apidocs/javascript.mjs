// Prints docs/javascript.md, in the form of docs/python.md. TypeDoc reads the package's type declarations.
import { Application, Comment, ReflectionKind } from 'typedoc';

/** @import { DeclarationReflection, Reflection, SignatureReflection, SomeType } from 'typedoc' */

const INTRODUCTION = `\
<!-- Generated from the type declarations in clients/javascript by make package-reference. DO NOT EDIT. -->
# JavaScript API

This page describes everything that \`wamp-service\` and \`wamp-service/testing\` export. Times are in milliseconds.
[Write a service](services.md) introduces the package, and [Connect a client](clients.md) has its settings.
The signatures are those of a Service without an \`Api\`, in which \`AnyUri<Api>\` is any string. The
[declarations](../clients/javascript/index.d.ts) also have the overloads for [typed calls](services.md#typescript-and-openapi).`;

const LINE_LENGTH = 80;
const ORDER = [ReflectionKind.Class, ReflectionKind.Function, ReflectionKind.Interface, ReflectionKind.TypeAlias];
// These interfaces describe the objects of other libraries, which document their members.
const FOREIGN = ['AutobahnSession', 'Logger', 'Schema'];

/** @param {string} text */
function code(text) {
  return `\`\`\`ts\n${text}\n\`\`\``;
}

/** @param {Reflection} member */
function prose(member) {
  if (!member.comment) throw new Error(`${member.getFriendlyFullName()} is public, and has no comment`);
  return Comment.combineDisplayParts(member.comment.summary);
}

/** @param {DeclarationReflection | SignatureReflection} member */
function genericName(member) {
  const names = member.typeParameters?.map((parameter) => parameter.name);
  return names ? `${member.name}<${names.join(', ')}>` : member.name;
}

/**
 * Returns the text of a type for an Api without topics.
 * @param {SomeType | undefined} type
 */
function withoutTopics(type) {
  return String(type).replace('TopicOf<Api>', 'string').replace('EventArgs<Api, Topic, Args>', 'Args');
}

/**
 * Returns the signature of an overload, without the type tricks that exist only to keep overriding methods compiling.
 * @param {SignatureReflection} overload
 */
function signature(overload) {
  const usable = (overload.parameters ?? []).filter((parameter) => String(parameter.type) !== 'never[]');
  const parameters = usable.flatMap((parameter) => {
    const options = /^Publication<Api, Topic, (\w+)>$/.exec(String(parameter.type))?.[1];
    if (options) return ['args?: readonly any[]', `options?: ${options}`];
    const constraint = overload.typeParameters?.find(({ name }) => name === String(parameter.type))?.type;
    const type = withoutTopics(constraint ?? parameter.type).replace(' & Function', '');
    return `${parameter.flags.isRest ? '...' : ''}${parameter.name}${parameter.flags.isOptional ? '?' : ''}: ${type}`;
  });
  const constructs = overload.kindOf(ReflectionKind.ConstructorSignature);
  const start = constructs ? `new ${overload.name}` : overload.name;
  const end = constructs ? '' : `: ${withoutTopics(overload.type)}`;
  const line = `${start}(${parameters.join(', ')})${end}`;
  return line.length <= LINE_LENGTH ? line : `${start}(\n  ${parameters.join(',\n  ')},\n)${end}`;
}

/**
 * Returns the distinct overloads of a function.
 * @param {DeclarationReflection} member
 */
function signatures(member) {
  // Omit the overloads for a typed Api and for a missing token: they use helper types that the package does not export.
  const plain = (member.signatures ?? []).map(signature).filter((text) => !/SignatureOf|Pattern|MissingTokens/.test(text));
  return [...new Set(plain)].join('\n');
}

/** @param {DeclarationReflection[]} targets */
function links(targets) {
  return targets.map(({ name }) => `[${name}](#${name.toLowerCase()})`).join(',\n');
}

/**
 * @param {DeclarationReflection} member
 * @param {DeclarationReflection[]} exported
 */
function* describeFunction(member, exported) {
  const text = signatures(member);
  yield code(text);
  const commented = member.signatures?.find((overload) => overload.comment) ?? member;
  if (commented.comment || !member.kindOf(ReflectionKind.Constructor)) yield prose(commented);
  const words = text.slice(text.indexOf('(')).split(/\W+/);
  const mentioned = exported.filter(({ name }) => words.includes(name));
  if (mentioned.length > 0) yield `See ${links(mentioned)}.`;
}

/** @param {DeclarationReflection[]} properties */
function describeProperties(properties) {
  return properties.map((property) => {
    const name = property.flags.isOptional ? `${property.name}?` : property.name;
    return `- **\`${name}\`** (\`${property.type}\`): ${prose(property).replaceAll('\n', ' ')}`;
  }).join('\n');
}

/**
 * Returns the properties that a type alias declares for all its variants.
 * @param {SomeType | undefined} type
 * @returns {DeclarationReflection[]}
 */
function propertiesOf(type) {
  if (type?.type === 'intersection') return type.types.flatMap(propertiesOf);
  return type?.type === 'reflection' ? type.declaration.children ?? [] : [];
}

/**
 * @param {DeclarationReflection} member
 * @param {DeclarationReflection[]} exported
 */
function* describe(member, exported) {
  yield `## ${member.name}`;
  if (member.parent?.name === 'testing') yield 'Import it from `wamp-service/testing`.';
  if (member.kindOf(ReflectionKind.Function)) {
    yield* describeFunction(member, exported);
    return;
  }
  // Omit the definition of a conditional or mapped type, which explains less than the type's comment.
  if (member.type && !['conditional', 'mapped'].includes(member.type.type)) {
    const line = `type ${genericName(member)} = ${member.type}`;
    yield code(line.length <= LINE_LENGTH ? line : line.replace(' = ', ' =\n  ').replace(' & ', '\n  & '));
  }
  yield prose(member);
  if (FOREIGN.includes(member.name)) {
    yield code((member.children ?? []).map((child) => signatures(child) || `${child.name}: ${child.type}`).join('\n'));
    return;
  }
  if (member.extendedTypes) yield `It extends \`${member.extendedTypes.join(', ')}\`.`;
  for (const constructor of member.getChildrenByKind(ReflectionKind.Constructor)) {
    yield* describeFunction(constructor, exported);
  }
  const properties = [...member.getChildrenByKind(ReflectionKind.Property), ...propertiesOf(member.type)];
  if (properties.length > 0) yield describeProperties(properties);
  for (const method of member.getChildrenByKind(ReflectionKind.Method)) {
    yield `### ${member.name}.${method.name}`;
    yield* describeFunction(method, exported);
  }
}

/** @param {DeclarationReflection} member */
function rank(member) {
  return member.name === 'Service' ? -1 : ORDER.indexOf(member.kind);
}

const typedoc = await Application.bootstrap({
  entryPoints: ['clients/javascript/index.d.ts', 'clients/javascript/testing.d.ts'],
  tsconfig: 'hack/apidocs/tsconfig.json',
  excludeExternals: true,
  disableSources: true,
  sort: ['source-order'],
  logLevel: 'Error',
});
const modules = (await typedoc.convert())?.children;
if (!modules) throw new Error('TypeDoc cannot read the declarations');
const members = modules.flatMap((entry) => (entry.children ?? []).toSorted((a, b) => rank(a) - rank(b)));
const sections = members.flatMap((member) => [...describe(member, members)]);
console.log([INTRODUCTION, links(members), ...sections].join('\n\n'));
