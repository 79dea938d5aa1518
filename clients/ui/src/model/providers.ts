// The part of a form that the description of a pool's or a zone's provider determines.

import type { Field } from "../actions/action";
import type { Provider as ProviderDescription } from "../api/drover";
import type { Account } from "../api/types";
import { changedMap, changedMembers, combined, type Change } from "./changes";
import { sentence } from "./format";
import { labelLines, parseLabels } from "./input";

type Values = Record<string, string>;

export interface Choices {
  providers: ProviderDescription[];
  secrets: string[];
}

const noAccount: Account = { Provider: "", Options: {}, Secret: "" };

// Each provider has fields of its own, so that choosing another one does not pass values on to it.
function fieldsOf(provider: ProviderDescription, secrets: string[], account: Account): [string, Field][] {
  const { Name, Options, OtherOptions, Secret, SecretRequired } = provider;
  const listed = new Set(Options?.map((each) => each.Name));
  const others = Object.entries(account.Options).filter(([key]) => !listed.has(key));
  const fields = (Options ?? []).map((each): [string, Field] => [
    `${Name}/option/${each.Name}`,
    {
      label: each.Name,
      hint: sentence(each.Description),
      placeholder: each.Default,
      initial: account.Options[each.Name],
      isRequired: each.Required,
      badge: each.Required ? "required" : undefined,
      isHalf: true,
    },
  ]);
  if (!Options || OtherOptions || others.length > 0) {
    const initial = labelLines(Object.fromEntries(others)).join("\n");
    const label = listed.size > 0 ? "Other options" : "Options";
    fields.push([`${Name}/others`, { label, kind: "lines", placeholder: "NAME=VALUE", initial }]);
  }
  if (!Options || Secret || SecretRequired || account.Secret) {
    const content = Secret ? `${sentence(Secret).replace(/\.$/, "")}. ` : "";
    fields.push([
      `${Name}/secret`,
      {
        label: "Secret",
        options: [...new Set(["", account.Secret, ...secrets])],
        initial: account.Secret,
        isRequired: SecretRequired,
        hint: `${content}Create it under Secrets first.`,
      },
    ]);
  }
  return fields.map(([key, field]) => [key, { ...field, when: (values) => values.provider === Name }]);
}

/** For an existing account, the provider is fixed. If it has no description, its options are lines of text. */
export function accountFields({ providers, secrets }: Choices, account?: Account): Record<string, Field> {
  if (account) {
    const Name = account.Provider;
    const described = providers.find((each) => each.Name === Name) ?? { Name };
    const fields = fieldsOf(described, secrets, account);
    return { provider: { label: "Provider", kind: "hidden", initial: Name }, ...Object.fromEntries(fields) };
  }
  const working = providers.filter((each) => !each.Error);
  return {
    provider: {
      label: "Provider",
      options: working.map((each) => each.Name),
      hints: Object.fromEntries(working.map((each) => [each.Name, each.Description ?? ""])),
      isRequired: true,
      isHalf: true,
    },
    ...Object.fromEntries(working.flatMap((each) => fieldsOf(each, secrets, noAccount))),
  };
}

/** Reads the values of `accountFields`. An option that is left empty has the provider's default. */
export function accountChange(values: Values, before = noAccount): Change {
  const Provider = values.provider ?? "";
  const prefix = `${Provider}/option/`;
  const listed = Object.entries(values)
    .filter(([key, value]) => key.startsWith(prefix) && value.trim())
    .map(([key, value]) => [key.slice(prefix.length), value.trim()] as const);
  const Options = { ...Object.fromEntries(listed), ...parseLabels(values[`${Provider}/others`] ?? "") };
  const after = { Provider, Options, Secret: values[`${Provider}/secret`] ?? "" };
  return combined(
    changedMembers(before, after, { Provider: "--provider", Secret: "--secret" }),
    changedMap("Options", "--opt", before.Options, Options),
  );
}
