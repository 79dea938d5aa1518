import { get, messageOf } from "../api/client";
import type { Deployment } from "../api/deploy";
import type { StackFiles } from "../api/drover";
import type { Container, Texts } from "../api/types";
import { FileChanges } from "../components/PlanView";
import { docker, option } from "../model/commands";
import { adaptedSource, type StartMode } from "../model/conversion";
import { editedSource, noFiles, variableChanges, withVariables } from "../model/deploy";
import { sentence } from "../model/format";
import { activeProfiles, idleServices } from "../model/project";
import { projectLabel } from "../model/states";
import type { Action, Field } from "./action";
import { planned } from "./deploy";
import { takeDown } from "./stacks";

interface Conversion {
  name: string;
  containers: Container[];
  formerRevision?: number;
  /** Those of that revision, which a deployment would inherit. */
  formerVariables?: Texts;
  files: Texts;
  /** The files before the user has typed in them. */
  uploaded?: Texts;
  variables: Texts;
  /** Gets the adapted files before the containers are removed, from which they were derived. */
  keep: (files: Texts, selection: Pick<StackFiles, "ComposeFiles" | "Profiles">) => void;
  onDone: () => void;
}

const modeNames: Record<StartMode | "", string> = {
  "": "Choose",
  start: "Start it, and keep it running",
  once: "Run it at each deploy, as a job",
  stopped: "Leave it stopped",
};

/** Throws unless the project has the containers from which the files were adapted. */
async function requireSameContainers(
  project: string,
  reviewed: Container[],
  mayLack: boolean,
): Promise<void> {
  const filters = { label: [`${projectLabel}=${project}`] };
  const present = await get<Container[]>("/containers/json", { query: { all: 1, filters } });
  const ids = new Set(reviewed.map(({ Id }) => Id));
  if (present.every(({ Id }) => ids.has(Id)) && (mayLack || present.length === ids.size)) return;
  throw new Error(
    "The project's containers have changed since this review began. Cancel, and choose Review again.",
  );
}

/** Throws if the files cannot be those of the project. */
export function convertProject(conversion: Conversion): Action {
  const {
    name,
    containers,
    formerRevision = 0,
    formerVariables = {},
    files,
    uploaded,
    variables,
    keep,
    onDone,
  } = conversion;
  const { ComposeFiles } = adaptedSource(files, name, containers);
  const Profiles = activeProfiles({ Files: files, ComposeFiles }, containers);
  const idle = idleServices(files, containers);
  const fieldOf = (service: string) => `mode-${service}`;
  const sourceOf = (values: Texts) => {
    const modes = idle.map((service) => [service, values[fieldOf(service)] as StartMode] as const);
    return adaptedSource(files, name, containers, Object.fromEntries(modes));
  };
  const deploymentOf = (values: Texts): Deployment => {
    const source = sourceOf(values);
    return {
      stack: name,
      verb: "deploy",
      version: formerRevision,
      // A conversion must not also update the images, and neither may a later pull of their tags.
      query: { "resolve-image": "local" },
      planQuery: { "without-project": 1 },
      body: {
        ...editedSource({ ...noFiles, ComposeFiles: source.ComposeFiles, Profiles }, source.Files, {
          ...files,
          ...uploaded,
        }),
        Variables: variableChanges(formerVariables, variables),
        Message: "Converted from a Compose project",
      },
    };
  };
  // A choice must not fail while the dialog is open.
  for (const mode of ["once", "stopped"])
    sourceOf(Object.fromEntries(idle.map((each) => [fieldOf(each), mode])));
  const fields = idle.map((service): [string, Field] => [
    fieldOf(service),
    {
      label: `${service} is not running`,
      options: Object.keys(modeNames),
      optionNames: modeNames,
      isRequired: true,
    },
  ]);
  let hasBegun = false;
  return planned({
    label: "Convert",
    title: `Convert ${name} to a stack`,
    description:
      "The project's containers are removed, also those of “docker compose run”, and the stack starts on their volumes and directories. The application is down meanwhile, and files outside of volumes are lost. Containers get new names, so use the services' names in DNS. The changes below make the stack use the same data.",
    confirmation: name,
    fields: Object.fromEntries(fields),
    deployment: idle.length > 0 ? deploymentOf : deploymentOf({}),
    diff: (values) => <FileChanges before={files} after={sourceOf(values).Files} />,
    command: (values) =>
      `${docker("compose -p", name, "down")}\n${withVariables(docker("drover stack deploy --resolve-image local", name, option("-f", sourceOf(values).ComposeFiles), option("--profile", Profiles)), variables)}`,
    async prepare({ progress }, values) {
      await requireSameContainers(name, containers, hasBegun);
      hasBegun = true;
      const source = sourceOf(values);
      keep(source.Files, { ComposeFiles: source.ComposeFiles, Profiles });
      progress("Removing the project's containers");
      await takeDown(name, containers).catch((error: unknown) => {
        throw new Error(
          `${sentence(messageOf(error))} The application may be down. Choose Convert again, or run “docker compose up -d”.`,
        );
      });
    },
    afterFailure:
      "The project's containers have been removed, so the application is down until you deploy it.",
    onDone,
  });
}
