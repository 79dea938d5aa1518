import { Search } from "lucide-react";
import { useState, type KeyboardEvent, type ReactElement } from "react";
import { Dialog, Modal, ModalOverlay } from "react-aria-components";
import { may } from "../api/identity";
import { usePaletteEntries, type Entry } from "./paletteEntries";

const maxShown = 10;

function search(entries: Entry[], text: string): { found: Entry[]; number?: number } {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  const number = words.length > 2 && /^\d+$/.test(words.at(-1) ?? "") ? Number(words.pop()) : undefined;
  const [first = ""] = words;
  const found = entries.filter(({ text, verb }) => {
    const lower = text.toLowerCase();
    return (
      (!verb || (first.length > 1 && verb.toLowerCase().startsWith(first))) &&
      words.every((word) => lower.includes(word))
    );
  });
  const isExact = (entry: Entry) => Number(entry.text.toLowerCase() === words.join(" "));
  const offered: Entry[] = [];
  for (const entry of found.sort((a, b) => isExact(b) - isExact(a))) {
    const permission = entry.permission();
    if (permission && may(permission) && offered.push(entry) === maxShown) break;
  }
  return { found: offered, number };
}

export function Palette({ close }: { close: () => void }): ReactElement {
  const [text, setText] = useState("");
  const [index, setIndex] = useState(0);
  const { found, number } = search(usePaletteEntries(), text);
  const choose = (entry: Entry | undefined) => {
    if (!entry) return;
    close();
    entry.choose(number);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: found.length - 1 }[event.key];
    if (step !== undefined || event.key === "Enter") event.preventDefault();
    if (step) setIndex((index + step) % found.length || 0);
    if (event.key === "Enter") choose(found[index]);
  };
  return (
    <ModalOverlay isOpen isDismissable onOpenChange={close} className="backdrop">
      <Modal className="overlay palette">
        <Dialog aria-label="Search">
          <label>
            <Search aria-hidden />
            <input
              autoFocus
              role="combobox"
              aria-label="Search"
              aria-expanded={found.length > 0}
              aria-controls="palette-options"
              aria-activedescendant={found[index] && `palette-option-${index}`}
              placeholder={may("deploy") ? "Search, or try “logs web”, “shell db”, “scale api 5”" : "Search"}
              spellCheck={false}
              value={text}
              onKeyDown={onKeyDown}
              onChange={(event) => {
                setText(event.target.value);
                setIndex(0);
              }}
            />
          </label>
          <ul id="palette-options" role="listbox" aria-label="Results" hidden={found.length === 0}>
            {found.map((entry, position) => (
              <li
                key={position}
                id={`palette-option-${position}`}
                role="option"
                className="item"
                aria-selected={position === index}
                onPointerMove={() => setIndex(position)}
                onClick={() => choose(entry)}
              >
                <span>
                  {entry.verb === "Scale" && number !== undefined ? `${entry.text} to ${number}` : entry.text}
                </span>
                <small>{entry.kind}</small>
              </li>
            ))}
          </ul>
          {found.length === 0 && <p className="muted">Nothing matches.</p>}
        </Dialog>
      </Modal>
    </ModalOverlay>
  );
}
