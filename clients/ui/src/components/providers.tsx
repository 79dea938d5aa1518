// What the pages of pools and zones share.

import type { ReactNode } from "react";
import { may } from "../api/identity";
import type { Provider as ProviderDescription } from "../api/drover";
import type { Account, DataObject } from "../api/types";
import { useClusterRead } from "../api/queries";
import { labelLines } from "../model/input";
import type { Choices } from "../model/providers";
import { Failure, Warning } from "./states";
import { Lines } from "./values";

type Kind = "pool" | "zone";

function useProviders(kind: Kind) {
  return useClusterRead<ProviderDescription[]>("providers", `/drover/${kind}-providers`, {
    enabled: may("admin"),
  });
}

/** Undefined while the providers are loading, and for users who cannot list them. */
export function useChoices(kind: Kind): Choices | undefined {
  const providers = useProviders(kind);
  const secrets = useClusterRead<DataObject[]>("secret", "/secrets", { enabled: may("admin") });
  if (providers.isPending || secrets.isPending) return undefined;
  return {
    providers: providers.data ?? [],
    secrets: (secrets.data ?? []).map((each) => each.Spec.Name).sort(),
  };
}

/** Says why a provider is missing from the form. */
export function ProviderProblems({ kind }: { kind: Kind }): ReactNode {
  const { data, error, refetch } = useProviders(kind);
  if (error && !data) return <Failure error={error} retry={() => refetch()} />;
  if (data?.length === 0)
    return <Warning>This node has no {kind} providers. See the setting provider_dir.</Warning>;
  return data?.map(
    ({ Name, Error }) => Error && <Warning key={Name}>{`${Name} cannot be used: ${Error}`}</Warning>,
  );
}

export function accountFacts({ Provider, Options, Secret }: Account): [string, ReactNode][] {
  return [
    ["Provider", Provider],
    ["Options", <Lines lines={labelLines(Options)} empty="None" />],
    ["Secret", Secret || undefined],
  ];
}
