import { useQuery } from "@tanstack/react-query";
import { File, Folder, Link2 } from "lucide-react";
import type { ReactElement } from "react";
import { currentAction } from "../../actions/action";
import { downloadFile, uploadFile } from "../../actions/files";
import { execute } from "../../api/operations";
import type { Container } from "../../api/types";
import { useParameter } from "../../app/location";
import { ActionButton, ActionMenu } from "../../components/buttons";
import { DataTable } from "../../components/DataTable";
import { Empty, Loaded } from "../../components/states";
import { Time } from "../../components/values";
import { joinPath, listCommand, parseListing, type FileEntry } from "../../model/files";
import { bytes } from "../../model/format";

const icons = {
  directory: <Folder aria-label="Directory" />,
  link: <Link2 aria-label="Link" />,
  file: <File aria-hidden />,
};

async function list(container: string, directory: string): Promise<FileEntry[]> {
  const { code, output } = await execute(container, listCommand(directory));
  const entries = parseListing(output);
  // Files can disappear during the listing, as in /proc.
  if (code === 0 || entries.length > 0) return entries;
  if (code === 126 || code === 127)
    throw new Error(
      "The image lacks sh, find or stat, so its files cannot be listed. You can still download a path.",
    );
  throw new Error(output.trim() || `The listing failed with status ${code}.`);
}

export default function Files({ container }: { container: Container }): ReactElement {
  const [directory, setDirectory] = useParameter("path", "/");
  const entries = useQuery({
    queryKey: ["files", container.Id, directory],
    queryFn: () => list(container.Id, directory),
  });
  const parts = directory.split("/").filter(Boolean);
  const download = (entry: FileEntry) => downloadFile(container, joinPath(directory, entry.name));
  return (
    <>
      <div className="toolbar">
        <nav className="path mono" aria-label="Path">
          {["", ...parts].map((part, index) => (
            <button
              key={index}
              type="button"
              aria-label={part ? undefined : "Root"}
              onClick={() => setDirectory(`/${parts.slice(0, index).join("/")}`)}
            >
              {part}/
            </button>
          ))}
        </nav>
        <span className="spacer" />
        <ActionButton action={downloadFile(container, directory)} />
        <ActionButton action={uploadFile(container, directory)} />
      </div>
      <Loaded query={entries}>
        {(rows) => (
          <DataTable
            key={directory}
            label="Files"
            rows={rows}
            idOf={(row) => row.name}
            open={(row) =>
              row.kind === "file"
                ? currentAction.set(download(row))
                : setDirectory(joinPath(directory, row.name))
            }
            empty={<Empty text="This directory is empty." />}
            columns={[
              {
                title: "Name",
                width: 180,
                grow: 1,
                value: (row) => (row.kind === "directory" ? "a" : "b") + row.name,
                render: (row) => (
                  <>
                    {icons[row.kind]} {row.name}
                  </>
                ),
              },
              {
                title: "Size",
                width: 90,
                isNumeric: true,
                value: (row) => row.size,
                render: (row) => (row.kind === "file" ? bytes(row.size) : undefined),
              },
              {
                title: "Modified",
                width: 130,
                value: (row) => row.modified,
                render: (row) => <Time value={row.modified} />,
              },
              {
                title: "",
                width: 40,
                render: (row) => <ActionMenu label={`Actions for ${row.name}`} actions={[download(row)]} />,
              },
            ]}
          />
        )}
      </Loaded>
    </>
  );
}
