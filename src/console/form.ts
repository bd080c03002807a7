// The forms that change something, and how a confirmation finds the items that its preview has shown.
import { randomUUID } from "node:crypto";
import { invalidOption } from "../errors.ts";
import { checkedDecider } from "../operate/decider.ts";
import { describeSet, provenPart, type ShownSet } from "../operate/shown-set.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { longCommand, type CommandLine } from "./command-line.ts";
import { exact, html, type Html } from "./html.ts";
import { refusal, type Page } from "./page.ts";
import { hiddenFields } from "./selection.ts";
import { count } from "./show.ts";
import type { Visit } from "./visit.ts";

/** The field by which the console knows a form that is sent again. Every form that is posted needs it. */
export const formId = (): readonly Html[] => hiddenFields({ form: randomUUID() });

/** What was refused, and the reason that was typed. */
export interface Refused {
  readonly alert: Html;
  readonly status: number;
  readonly why: string;
}

/** A form for one action. It has one button, so Enter does what that says. */
export interface DecisionForm {
  readonly action: string;
  readonly label: string;
  /** The value of the field `do`, if one address takes several actions. */
  readonly kind?: string;
  /** The items that the preview shows, and the number by which it counts them. */
  readonly shown?: { readonly items: ShownSet; readonly count: number };
  /** Whether the operator must type that number. */
  readonly asksNumber?: boolean;
  /** Stands above the fields. */
  readonly about?: Html | false;
  readonly command?: CommandLine;
  readonly why?: string | undefined;
  /** Whether it is a part of a panel, and not a panel of its own. */
  readonly isInner?: boolean;
}

/** The form, or a note for an operator who may only read. */
export function decisionForm({ me }: Visit, form: DecisionForm): Html {
  if (me.may !== "decide") return html`<p class="dim">You can read here, but not decide.</p>`;
  const { action, label, kind, shown, asksNumber = false, about, command, why = "", isInner = false } = form;
  const description = shown && `${shown.count}.${describeSet(shown.items)}`;
  return html`<form class="${isInner ? "part" : "panel alone"}" method="post" action="${action}" aria-label="${label}">
${formId()}${hiddenFields({ shown: description })}${about}
<label>Reason, recorded with your name (${me.name}) <input name="why" value="${exact(why)}" required maxlength="4096" autocomplete="off"></label>
${asksNumber && html`<label>To confirm, type ${shown?.count} <input name="confirm" required inputmode="numeric" autocomplete="off"></label>`}
<div class="row"><button${kind !== "discard" && kind !== "not-arrived" && html` class="main"`}${kind !== undefined && html` name="do" value="${kind}"`}>${label}</button></div>
${command && longCommand(command)}</form>`;
}

/** A confirmation of an action on many items. */
export interface Confirmation {
  readonly decider: Decider;
  /** The number that the preview has shown. */
  readonly count: number;
  /** Returns those of the items that match now which the preview has certainly shown, in the same state. */
  readonly shownOf: (matching: ShownSet) => ShownSet;
}

/** Reads a form with `shown`. If the reason or the number is wrong, it resolves with the `preview` page, which says so. */
export async function readConfirmation(
  { me }: Visit,
  form: URLSearchParams,
  {
    asksNumber,
    preview,
  }: { readonly asksNumber: boolean; readonly preview: (refused: Refused) => Promise<Page> },
): Promise<Confirmation | Page> {
  const why = form.get("why")?.trim() ?? "";
  const refuse = async (text: string): Promise<Page> => ({
    ...(await preview({ alert: refusal("Nothing was changed.", text), status: 400, why })),
    status: 400,
  });
  const [, number, description = ""] = /^(\d{1,9})\.([\w-]+)$/.exec(form.get("shown") ?? "") ?? [];
  if (number === undefined) return refuse("The form is incomplete.");
  if (why === "") return refuse("Write down the reason first.");
  if (asksNumber && form.get("confirm")?.replaceAll(/\D/g, "") !== number)
    return refuse("Type the number to confirm. The preview below is new.");
  function shownOf(matching: ShownSet): ShownSet {
    try {
      return provenPart(matching, description);
    } catch {
      throw invalidOption("Nothing was changed, because the form is damaged. Load the page again.");
    }
  }
  const decider = checkedDecider({ by: me.name, why });
  return { decider, count: Number(number), shownOf };
}

/** Says what a confirmation has left alone, from how many items were previewed, how many match now, and how many of those were shown. */
export const leftAloneNotes = (previewed: number, matching: number, shown: number): readonly string[] =>
  [
    previewed > shown &&
      `Left from the preview: ${count(previewed - shown)}. They have ended or changed since, or cannot be told from others that have.`,
    matching > shown &&
      `Others that match now: ${count(matching - shown)}. They were left, because the preview may not have shown them as they are.`,
  ].filter((note) => note !== false);
