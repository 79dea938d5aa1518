import { lazy, useId, useState, type FormEvent, type ReactElement, type ReactNode } from "react";
import { Dialog, Heading, Modal, ModalOverlay } from "react-aria-components";
import { currentAction, useObstacle, type Action, type Field } from "../actions/action";
import { may, shownEnvironment } from "../api/identity";
import { refreshAfterAction } from "../api/live";
import { useStore } from "../api/store";
import { runTitled } from "../api/warnings";
import { announce } from "../app/toast";
import { Check } from "./buttons";
import { ObstacleContext } from "./Obstacle";
import { ReceivedWarnings } from "./ReceivedWarnings";
import { Boundary, Failure } from "./states";
import { Command } from "./values";

const Editor = lazy(() => import("./Editor"));

interface FieldProps {
  field: Field;
  value: string;
  isFirst?: boolean;
  onChange: (value: string, file?: File) => void;
}

function Control({ id, field, value, isFirst, onChange }: FieldProps & { id: string }): ReactElement {
  const common = {
    id,
    value,
    autoFocus: isFirst,
    required: field.isRequired,
    "aria-describedby": (field.hint ?? field.hints) && `${id}-hint`,
    onChange: (event: { target: { value: string } }) => onChange(event.target.value),
  };
  const typed = {
    ...common,
    placeholder: field.placeholder,
    spellCheck: false,
    autoComplete: field.autoComplete ?? "off",
  };
  if (field.options)
    return (
      <select {...common}>
        {field.options.map((option) => (
          <option key={option} value={option}>
            {option || "None"}
          </option>
        ))}
      </select>
    );
  switch (field.kind) {
    case "lines":
      return <textarea {...typed} rows={Math.min(Math.max(value.split("\n").length, 2), 10)} />;
    case "percent":
      return <input {...common} type="range" min={0} max={100} step={5} />;
    case "file":
      return (
        <input
          id={id}
          type="file"
          required
          onChange={({ target }) => onChange(target.files?.[0]?.name ?? "", target.files?.[0])}
        />
      );
    case "diff":
      return (
        <Boundary>
          <Editor label={field.label} original={String(field.initial)} text={value} onChange={onChange} />
        </Boundary>
      );
    default:
      return <input {...typed} type={field.kind ?? "text"} min={field.min} max={field.max} />;
  }
}

export function FormField(props: FieldProps): ReactElement {
  const id = useId();
  const { field, value, onChange } = props;
  const isCheck = field.kind === "check";
  const hint = field.hints?.[value] ?? field.hint;
  return (
    <div className={field.isHalf ? "field half" : "field"}>
      <div className="field-head">
        {isCheck ? (
          <Check label={field.label} isOn={value !== ""} onChange={(isOn) => onChange(isOn ? "true" : "")} />
        ) : (
          <label htmlFor={id}>{field.kind === "percent" ? `${field.label}: ${value}%` : field.label}</label>
        )}
        {field.badge && <span className="tag">{field.badge}</span>}
      </div>
      {!isCheck && <Control {...props} id={id} />}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

// A command cannot be built from input that is still incomplete.
function commandOf(action: Action, values: Record<string, string>): string {
  try {
    return action.command(values);
  } catch {
    return "# Correct the fields to see the command.";
  }
}

type Phase = { progress?: string; error?: unknown; result?: ReactNode };

function ActionForm({ action, close }: { action: Action; close: () => void }): ReactElement {
  const [values, setValues] = useState(() =>
    Object.fromEntries(
      Object.entries(action.fields ?? {}).map(([name, field]) => [
        name,
        String(field.initial ?? field.options?.[0] ?? ""),
      ]),
    ),
  );
  const fields = Object.entries(action.fields ?? {}).filter(
    ([, field]) => field.kind !== "hidden" && field.when?.(values) !== false,
  );
  const setValue = (name: string, value: string) => setValues((old) => ({ ...old, [name]: value }));
  const [file, setFile] = useState<File>();
  const [typedName, setTypedName] = useState("");
  const [{ progress, error, result }, setPhase] = useState<Phase>({});
  const [previewObstacle, setPreviewObstacle] = useState<string>();
  const obstacle = useObstacle()(action) ?? previewObstacle;

  const submit = async (event: FormEvent) => {
    event.preventDefault();
    setPhase({ progress: "Working" });
    try {
      const progress = (text: string) => setPhase({ progress: text || "Working" });
      const result = await runTitled(action.title, async () => action.run?.(values, { file, progress }));
      setPhase({ result });
      if (!result) close();
      if (!result || currentAction.get() !== action) announce(`${action.title}: done`);
    } catch (error) {
      setPhase({ error });
      // The user may have closed the dialog while the action ran.
      if (currentAction.get() !== action)
        currentAction.set({
          ...action,
          fields: {},
          confirmation: undefined,
          run: undefined,
          preview: () => <Failure error={error} />,
          command: () => action.command(values),
        });
    }
    void refreshAfterAction();
  };

  const isDone = !action.run || result;
  const environment = !action.isClusterWide && action.permission !== "admin" && shownEnvironment();
  return (
    <form onSubmit={submit}>
      <Heading slot="title">
        {action.title} {environment && <span className="tag">in {environment}</span>}
      </Heading>
      {(result || error !== undefined) && <ReceivedWarnings />}
      <div className="dialog-body" tabIndex={fields.length === 0 || result ? 0 : undefined}>
        {result ?? (
          <>
            {action.description && <p>{action.description}</p>}
            {action.affected && (
              <pre className="affected" tabIndex={0}>
                {action.affected.join("\n") || "Nothing matches."}
              </pre>
            )}
            {fields.map(([name, field], index) => (
              <FormField
                key={name}
                field={field}
                isFirst={index === 0}
                value={values[name] ?? ""}
                onChange={(value, chosen) => {
                  setValue(name, value);
                  if (chosen) setFile(chosen);
                }}
              />
            ))}
            <ObstacleContext value={setPreviewObstacle}>{action.preview?.(values, setValue)}</ObstacleContext>
            {action.confirmation && (
              <FormField
                field={{ label: `Type “${action.confirmation}” to confirm` }}
                isFirst={fields.length === 0}
                value={typedName}
                onChange={setTypedName}
              />
            )}
          </>
        )}
      </div>
      {!result && <Command text={commandOf(action, values)} />}
      {error !== undefined && <Failure error={error} />}
      <div className="dialog-foot">
        <span role="status">{progress ? `${progress}…` : !isDone && obstacle}</span>
        <button type="button" className="button" onClick={close}>
          {isDone || progress ? "Close" : "Cancel"}
        </button>
        {!isDone && (
          <button
            className={`button ${action.isDangerous ? "dangerous" : "primary"}`}
            autoFocus={fields.length === 0 && !action.isDangerous && !action.preview}
            disabled={
              !!progress ||
              !!obstacle ||
              typedName !== (action.confirmation ?? "") ||
              action.affected?.length === 0
            }
          >
            {action.submitLabel ?? action.label}
          </button>
        )}
      </div>
    </form>
  );
}

export function ActionDialog(): ReactElement | null {
  const action = useStore(currentAction);
  if (!action || !may(action.permission)) return null;
  const close = () => currentAction.get() === action && currentAction.set(undefined);
  const isWide = action.isWide || Object.values(action.fields ?? {}).some((field) => field.kind === "diff");
  return (
    <ModalOverlay isOpen onOpenChange={close} className="backdrop">
      <Modal className={isWide ? "overlay dialog wide" : "overlay dialog"}>
        <Dialog>
          <ActionForm key={action.title} action={action} close={close} />
        </Dialog>
      </Modal>
    </ModalOverlay>
  );
}
