import type { ReactElement } from "react";
import { Dialog, Heading, Modal, ModalOverlay } from "react-aria-components";
import type { Permission } from "../api/types";
import { may } from "../api/identity";
import { Facts } from "../components/values";

const shortcuts: [string, string, Permission?][] = [
  ["Search and act", "Ctrl K"],
  ["Filter the list", "/"],
  ["Next row", "j"],
  ["Previous row", "k"],
  ["Open the row", "Enter"],
  ["Select the row", "x", "operate"],
  ["Logs", "l", "operate"],
  ["Shell", "s", "deploy"],
  ["Leave a shell", "Shift Tab", "deploy"],
  ["Close the panel", "Esc"],
];

export function Shortcuts({ close }: { close: () => void }): ReactElement {
  return (
    <ModalOverlay isOpen isDismissable onOpenChange={close} className="backdrop">
      <Modal className="overlay dialog">
        <Dialog>
          <Heading slot="title">Keyboard shortcuts</Heading>
          <div className="dialog-body">
            <Facts
              rows={shortcuts.map(([effect, key, permission = "view"]) => [
                effect,
                may(permission) && <kbd>{key}</kbd>,
              ])}
            />
          </div>
          <div className="dialog-foot">
            <button type="button" className="button" onClick={close}>
              Close
            </button>
          </div>
        </Dialog>
      </Modal>
    </ModalOverlay>
  );
}
