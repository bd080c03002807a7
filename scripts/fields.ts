import ts from "typescript";
import { variantsOf } from "./documented-types.ts";
import { commentOf, membersOf } from "./public-api.ts";

/** A row of a type's table. */
export interface Field {
  readonly name: string;
  /** As it is written. */
  readonly type: string;
  readonly isOptional: boolean;
  /** What the comment says after "Default". */
  readonly usual: string | undefined;
  /** The rest of the comment. */
  readonly meaning: string;
  readonly declaration: ts.Declaration;
}

/** The fields of a type. Those that several variants of a union have are listed once. */
export function fieldsOf(checker: ts.TypeChecker, symbol: ts.Symbol): readonly Field[] {
  const variants = variantsOf(checker, symbol).map(membersOf);
  const names = new Set(variants.flat().map(({ name }) => name));
  return [...names].flatMap((name) => {
    const same = variants.flat().filter((member) => member.name === name);
    const field = fieldOf(checker, same);
    const isOptional = field.isOptional || same.length < variants.length;
    return field.type === "" ? [] : [{ ...field, isOptional }, ...innerFields(checker, field)];
  });
}

function fieldOf(checker: ts.TypeChecker, same: readonly ts.Symbol[]): Field {
  const distinct = (texts: readonly string[]): readonly string[] =>
    [...new Set(texts)].filter((text) => text !== "");
  const isOptional = same.some(({ flags }) => (flags & ts.SymbolFlags.Optional) !== 0);
  const comment = distinct(same.map((one) => commentOf(checker, one))).join(" ");
  const [sentence = "", usual] = /(?:^| )Default:? (.*?)\.(?= |$)/.exec(comment) ?? [];
  const declarations = same.map((one) => one.declarations![0]!);
  const types = declarations.map(writtenType).map((type) => (isOptional ? withoutUndefined(type) : type));
  return {
    name: same[0]!.name,
    type: distinct(types).join(" | "),
    isOptional,
    usual,
    meaning: comment.replace(sentence, "").trim(),
    declaration: declarations[0]!,
  };
}

/** The fields with a comment of an object that has no name of its own, such as `as4.domain`. */
function innerFields(checker: ts.TypeChecker, { name, declaration }: Field): readonly Field[] {
  const written = ts.isPropertySignature(declaration) ? declaration.type : undefined;
  const parts = written && ts.isUnionTypeNode(written) ? written.types : written ? [written] : [];
  return parts
    .filter(ts.isTypeLiteralNode)
    .flatMap((literal) => membersOf(checker.getTypeFromTypeNode(literal)))
    .map((member) => ({ ...fieldOf(checker, [member]), name: `${name}.${member.name}` }))
    .filter(({ meaning }) => meaning !== "");
}

function writtenType(declaration: ts.Declaration): string {
  const text = ts.isMethodSignature(declaration)
    ? `(${declaration.parameters.map((one) => one.getText()).join(", ")}) => ${declaration.type?.getText()}`
    : ((declaration as ts.PropertySignature).type?.getText() ?? "");
  return text
    .replaceAll(/\/\*\*.*?\*\/|\/\/[^\n]*|readonly /gs, "")
    .replaceAll(/\s+/g, " ")
    .trim()
    .replace(/^\| /, "");
}

const withoutUndefined = (type: string): string =>
  /^\((\(.*)\) \| undefined$/.exec(type)?.[1] ?? type.replace(/(?:^| \| )(?:undefined|never)$/, "");
