import {
  useCallback,
  useEffect,
  useRef,
  useState,
  type FormEvent,
  type ReactElement,
  type ReactNode,
} from "react";
import { Dialog, Heading, Modal, ModalOverlay } from "react-aria-components";
import { currentAction, useObstacle, type Action } from "../actions/action";
import { messageOf } from "../api/client";
import { may, shownEnvironment } from "../api/identity";
import { refreshAfterAction } from "../api/live";
import { useStore } from "../api/store";
import { runTitled } from "../api/warnings";
import { announce } from "../app/toast";
import { fieldOf } from "../model/complaints";
import { Complain, ComplaintContext, type Complaint } from "./Complaints";
import { FormField } from "./FormField";
import { ObstacleContext } from "./Obstacle";
import { ReceivedWarnings } from "./ReceivedWarnings";
import { Failure } from "./states";
import { Command } from "./values";

// A command cannot be built from input that is not valid.
function commandOf(action: Action, values: Record<string, string>): { text: string; mistake?: unknown } {
  try {
    return { text: action.command(values) };
  } catch (mistake) {
    return { text: "# Correct the fields to see the command.", mistake };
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
  const [showsAdvanced, setShowsAdvanced] = useState(false);
  const offered = Object.entries(action.fields ?? {}).filter(
    ([, field]) => field.kind !== "hidden" && field.when?.(values) !== false,
  );
  const fields = offered.filter(([, field]) => showsAdvanced || !field.isAdvanced);
  const [complaints, setComplaints] = useState<Complaint[]>([]);
  const add = useCallback((complaint: Complaint) => {
    setComplaints((old) => [...old, complaint]);
    return () => setComplaints((old) => old.filter((each) => each !== complaint));
  }, []);
  const subjectOf = (text: string) =>
    fieldOf(
      text,
      fields.map(([name, { about }]) => ({ name, about, value: values[name] ?? "" })),
    );
  const complaintsAbout = (name: string) =>
    [...new Map(complaints.map((each) => [each.text, each])).values()].filter(
      ({ text }) => subjectOf(text) === name,
    );
  const command = commandOf(action, values);
  const setValue = (name: string, value: string) => setValues((old) => ({ ...old, [name]: value }));
  const [file, setFile] = useState<File>();
  const [typedName, setTypedName] = useState("");
  const [{ progress, error, result }, setPhase] = useState<Phase>({});
  const [previewObstacle, setPreviewObstacle] = useState<string>();
  const obstacle = useObstacle()(action) ?? (command.mistake ? "Correct the fields" : previewObstacle);
  // The button that has the focus is disabled while the action runs, so Esc would reach no element.
  const closer = useRef<HTMLButtonElement>(null);
  const hasStarted = !!progress || !!result;
  useEffect(() => {
    if (hasStarted) closer.current?.focus();
  }, [hasStarted]);

  const submit = async (event: FormEvent) => {
    event.preventDefault();
    setPhase({ progress: "Working" });
    try {
      if (action.next) {
        const next = await action.next(values);
        return currentAction.get() === action && currentAction.set(next);
      }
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
          next: undefined,
          preview: () => <Failure error={error} />,
          command: () => action.command(values),
        });
    }
    void refreshAfterAction();
  };

  const isConfirmed = typedName === (action.confirmation ?? "");
  const pending = obstacle ?? (!isConfirmed && action.preview && "Type the name at the end to confirm");
  const isDone = (!action.run && !action.next) || result;
  const environment = !action.isClusterWide && action.permission !== "admin" && shownEnvironment();
  return (
    <form onSubmit={submit}>
      <ComplaintContext value={{ add, isAboutField: (text) => subjectOf(text) !== undefined }}>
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
                  complaints={complaintsAbout(name)}
                  onChange={(value, chosen) => {
                    setValue(name, value);
                    if (error !== undefined && subjectOf(messageOf(error)) === name) setPhase({});
                    if (chosen) setFile(chosen);
                  }}
                />
              ))}
              {fields.length < offered.length && (
                <div>
                  <button type="button" className="button" onClick={() => setShowsAdvanced(true)}>
                    More options
                  </button>
                </div>
              )}
              <ObstacleContext value={setPreviewObstacle}>
                {action.preview?.(values, setValue)}
              </ObstacleContext>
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
        {!result && <Command text={command.text} />}
        {(command.mistake ?? error) !== undefined && <Complain error={command.mistake ?? error} />}
        <div className="dialog-foot">
          <span role="status">{progress ? `${progress}…` : !isDone && pending}</span>
          <button ref={closer} type="button" className="button" onClick={close}>
            {isDone || progress ? "Close" : "Cancel"}
          </button>
          {!isDone && (
            <button
              className={`button ${action.isDangerous ? "dangerous" : "primary"}`}
              autoFocus={fields.length === 0 && !action.isDangerous && !action.preview}
              disabled={!!progress || !!obstacle || !isConfirmed || action.affected?.length === 0}
            >
              {action.submitLabel ?? action.label}
            </button>
          )}
        </div>
      </ComplaintContext>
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
