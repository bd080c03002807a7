import ts from "typescript";

/** Users pass a store on, and never look into it. */
const opaque = /^(Store|StoreCore|SchemaStores)$/;

/**
 * Lists the names that programs can use, by export: whether it is a value or a type, its members, its options (`(name`), the members of its
 * result (`)name`), and its texts (`=name`). `entryPoints`: source files by the name that users import.
 */
export function apiNames(entryPoints: Readonly<Record<string, string>>): Map<string, readonly string[]> {
  const program = ts.createProgram(Object.values(entryPoints), {
    strict: true,
    module: ts.ModuleKind.NodeNext,
    lib: ["lib.es2025.d.ts"],
    types: ["node"],
  });
  const checker = program.getTypeChecker();
  const isOurs = ({ declarations, name }: ts.Symbol): boolean =>
    !/^(__|#)/.test(name) && !declarations?.some((one) => one.getSourceFile().isDeclarationFile);

  function namesIn(type: ts.Type, depth: number): string[] {
    // Sentences and version numbers may change.
    if (type.isStringLiteral()) return /^[\w-]*$/.test(type.value) ? [`=${type.value}`] : [];
    if (type.flags & ts.TypeFlags.IndexedAccess)
      return namesIn(checker.getBaseConstraintOfType(type) ?? checker.getNeverType(), depth);
    // A program that names a generic type without arguments gets these values.
    const byDefault = type.flags & ts.TypeFlags.TypeParameter ? type.getDefault() : undefined;
    if (byDefault?.isUnion() && byDefault.types.every((one) => one.isStringLiteral()))
      return namesIn(byDefault, depth);
    if (type.isUnion()) return type.types.flatMap((one) => namesIn(one, depth));
    if (depth === 0 || opaque.test((type.aliasSymbol ?? type.getSymbol())?.name ?? "")) return [];
    if (checker.isArrayLikeType(type))
      return namesIn(type.getNumberIndexType() ?? checker.getNeverType(), depth - 1);
    const below = (prefix: string, inner: ts.Type, left: number): string[] =>
      namesIn(inner, left).map((name) => prefix + name);
    const members = type
      .getProperties()
      .filter(isOurs)
      .flatMap((member) => [
        `.${member.name}`,
        ...below(`.${member.name}`, checker.getTypeOfSymbol(member), depth - 1),
      ]);
    const calls = type
      .getCallSignatures()
      .flatMap((call) => [
        ...call.parameters.flatMap((parameter) => below("(", checker.getTypeOfSymbol(parameter), depth - 1)),
        ...below(")", checker.getAwaitedType(call.getReturnType()) ?? call.getReturnType(), depth - 1),
      ]);
    return [...members, ...calls];
  }

  const found = new Map<string, readonly string[]>();
  function addExports(path: string, module: ts.Symbol): void {
    for (const exported of checker.getExportsOfModule(module)) {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const name = `${path} ${exported.name}`;
      if (symbol.flags & ts.SymbolFlags.ValueModule) {
        addExports(name, symbol);
        continue;
      }
      const names = [
        ...(symbol.flags & ts.SymbolFlags.Value
          ? ["value", ...namesIn(checker.getTypeOfSymbol(symbol), 2)]
          : []),
        ...(symbol.flags & ts.SymbolFlags.Type
          ? ["type", ...namesIn(checker.getDeclaredTypeOfSymbol(symbol), 2)]
          : []),
      ];
      found.set(name, [...new Set(names)].sort());
    }
  }
  for (const [name, file] of Object.entries(entryPoints))
    addExports(name, checker.getSymbolAtLocation(program.getSourceFile(file)!)!);
  return found;
}
