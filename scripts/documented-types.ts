import ts from "typescript";
import { isInternal, membersOf, type PublicApi } from "./public-api.ts";

/** A type whose fields the reference lists. */
export interface DocumentedType {
  /** Its name, and its import path if an earlier type has that name. */
  readonly title: string;
  readonly symbol: ts.Symbol;
  /** Its import path or namespace. `undefined`: it is not exported, but something that is exported takes or returns it. */
  readonly path: string | undefined;
}

/** What the inbox needs from other libraries. Their own manuals describe it. */
const foreign =
  /^(?:Amqplib\w+|\w+Like|ConfluentModule|KafkaOffsetsAdmin|LambdaContext|Nats(?:Consumer\w*|Headers|JetStream|Message|Publish\w+|Pull)|PrometheusRegistry|PubsubClient|Sqs(?:BatchResponse|Client|Event|Record\w*)|TypeParsers)$/;

/** What one part of the package makes for another. Users pass it on, and read no field. */
const passedOn =
  /^(?:Store|StoreCore|SchemaStores|Driver|ClientRequest|ClientEvents|KafkaSession|KnownLogs|LogAsk|LogPosition|RecordPosition|TakenCursor|SettledNote|HandlerReturn|Quarantine|RetryIn|Metric|Pace|Answers?|RequestMark|AnyPool|ForReceiver|BatchHandler|ReplayBatchHandler|(?:Ids|Idempotent|Offsets|Versions)Protection)$/;

/** Their fields repeat those of other tables. `docs/reference/metrics.md` lists the events. */
const repeated =
  /^(?:FormatOptions|MessageCandidate|Extracted|OneOrMany|ConsumerOptions|ContextOfRoute|EffectsOf|Events)$/;

/** The variants of a union, or the type alone. */
export function variantsOf(checker: ts.TypeChecker, symbol: ts.Symbol): readonly ts.Type[] {
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  return type.isUnion() ? type.types : [type];
}

/** Every exported type with fields, and every other one that exports take or return, in alphabetical order. */
export function documentedTypes({ checker, modules }: PublicApi): readonly DocumentedType[] {
  const resolved = (symbol: ts.Symbol): ts.Symbol =>
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const paths = new Map<ts.Symbol, string | undefined>();
  for (const [path, exports] of modules) {
    for (const { name, symbol } of exports) {
      const isNamespace = (symbol.flags & ts.SymbolFlags.ValueModule) !== 0;
      for (const one of isNamespace ? checker.getExportsOfModule(symbol).map(resolved) : [symbol])
        if (!paths.has(one)) paths.set(one, isNamespace ? name : path);
    }
  }

  function follow(node: ts.Node): void {
    if (ts.isBlock(node) || ts.isHeritageClause(node) || ts.getJSDocDeprecatedTag(node) !== undefined) return;
    const named = ts.isTypeReferenceNode(node) ? checker.getSymbolAtLocation(node.typeName) : undefined;
    const symbol = named && resolved(named);
    if (symbol !== undefined && isOwnType(symbol) && !paths.has(symbol)) paths.set(symbol, undefined);
    // What a type is put together from gets no table, because its fields are listed with the whole.
    if (!ts.isIntersectionTypeNode(node) && !isDerived(node)) node.forEachChild(follow);
  }

  const types: DocumentedType[] = [];
  // A Map also visits what `follow` adds to it meanwhile.
  for (const [symbol, path] of paths) {
    if ([foreign, passedOn, repeated].some((names) => names.test(symbol.name)) || isInternal(symbol))
      continue;
    const isType = (symbol.flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias)) !== 0;
    const fields = isType ? variantsOf(checker, symbol).flatMap(membersOf) : [];
    const isPlain = (symbol.flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.Class)) === 0;
    for (const one of isPlain ? [symbol, ...fields] : fields) signaturesOf(one).forEach(follow);
    if (fields.length === 0) continue;
    const isTaken = types.some(({ title }) => title === symbol.name);
    if (!isTaken || path !== undefined)
      types.push({
        title: isTaken ? `${symbol.name} (${path?.split("/").at(-1)})` : symbol.name,
        symbol,
        path,
      });
  }
  // A union of types that have their own tables needs none.
  const isListed = (variant: ts.Type): boolean =>
    membersOf(variant).length === 0 ||
    types.some(({ symbol }) => symbol === (variant.aliasSymbol ?? variant.symbol));
  const repeats = ({ symbol }: DocumentedType): boolean => {
    const variants = variantsOf(checker, symbol);
    return variants.length > 1 && variants.every(isListed);
  };
  return types.filter((type) => !repeats(type)).sort((a, b) => a.title.localeCompare(b.title, "en"));
}

/** Its declarations, without the implementation behind overloads. */
function signaturesOf({ declarations = [] }: ts.Symbol): readonly ts.Declaration[] {
  return declarations.filter(
    (one) => declarations.length === 1 || !ts.isFunctionDeclaration(one) || !one.body,
  );
}

const isDerived = (node: ts.Node): boolean =>
  ts.isIndexedAccessTypeNode(node) ||
  (ts.isTypeReferenceNode(node) && /^(?:Pick|Omit)$/.test(node.typeName.getText()));

function isOwnType({ flags, declarations }: ts.Symbol): boolean {
  const file = declarations?.[0]?.getSourceFile();
  const isType = (flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias)) !== 0;
  return isType && file?.isDeclarationFile === false;
}
