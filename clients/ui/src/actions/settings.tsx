import { post } from "../api/client";
import type { AddedBackupTarget } from "../api/drover";
import { Command } from "../components/values";
import { docker, option, withoutCredentials } from "../model/commands";
import { targetRequest } from "../model/targets";
import { action, type Action, type Field } from "./action";
import { addWebhook } from "./services";

export function createSyncWebhook(stacks: string[]): Action {
  return action({
    label: "Create sync webhook",
    permission: "manage",
    title: "Create a sync webhook",
    description:
      "Its token deploys the newest commit of one stack, on the address of the setting webhook_listen.",
    needsQuorum: true,
    fields: { stack: { label: "Stack", options: stacks, isRequired: true } },
    command: ({ stack }) => docker("drover webhook create sync", stack),
    run: ({ stack }) => addWebhook({ Action: "sync", Stack: stack }),
  });
}

const isMail = ({ format }: Record<string, string>) => format === "mail";
const isTelegram = ({ format }: Record<string, string>) => format === "telegram";
const formats: Record<string, string> = {
  json: "Any URL that accepts the event as JSON.",
  mail: "Email, through your mail server.",
  slack: "An incoming webhook of Slack or Mattermost.",
  discord: "The webhook of a channel, from its Integrations.",
  telegram: "A bot from @BotFather that is a member of the chat.",
  ntfy: "The URL of a topic, such as https://ntfy.sh/TOPIC.",
  alertmanager: "The URL that ends in /api/v2/alerts.",
};
const mailSchemes: Record<string, string> = { STARTTLS: "smtp", TLS: "smtps", "No encryption": "plain-smtp" };

function addresses(text: string): string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

function mailServer(text: string): string {
  if (/[/@\s]/.test(text.trim()))
    throw new Error("Write only the host and the port of the mail server, such as mail.example.com:587.");
  return text.trim();
}

function checkMailServer(server: string, encryption: string, user: string, password: string): void {
  if (password && !user) throw new Error("A password needs a user.");
  if (user && encryption === "No encryption")
    throw new Error("The password would be sent without encryption. Choose STARTTLS or TLS.");
  const port = /:(\d+)$/.exec(server.trim())?.[1];
  if (port === "465" && encryption === "STARTTLS") throw new Error("Port 465 needs the encryption TLS.");
  if (port === "587" && encryption === "TLS") throw new Error("Port 587 needs the encryption STARTTLS.");
}

function telegramUrl(token: string, chat: string): string {
  if (!/^\d+:[\w-]+$/.test(token.trim())) throw new Error("A bot token looks like 123456:ABC-def.");
  return `https://api.telegram.org/bot${token.trim()}/sendMessage?chat_id=${encodeURIComponent(chat.trim())}`;
}

export const addNotification = action({
  label: "Add target",
  permission: "admin",
  title: "Add a notification target",
  description: "It receives the alerts of the whole cluster.",
  needsQuorum: true,
  fields: {
    name: { label: "Name", about: "Name must", isRequired: true },
    format: {
      label: "Format",
      options: Object.keys(formats),
      hints: formats,
      optionNames: {
        json: "Webhook with JSON",
        mail: "Email",
        slack: "Slack",
        discord: "Discord",
        telegram: "Telegram",
        alertmanager: "Alertmanager",
      },
    },
    url: {
      label: "URL",
      about: "URL must",
      kind: "password",
      isRequired: true,
      hint: "The URL is stored as a secret.",
      when: (values) => !isMail(values) && !isTelegram(values),
    },
    token: { label: "Bot token", kind: "password", isRequired: true, isHalf: true, when: isTelegram },
    chat: { label: "Chat ID", isRequired: true, isHalf: true, when: isTelegram },
    server: {
      label: "Mail server",
      about: "the mail server",
      placeholder: "mail.example.com:587",
      isRequired: true,
      isHalf: true,
      when: isMail,
    },
    encryption: { label: "Encryption", options: Object.keys(mailSchemes), isHalf: true, when: isMail },
    user: { label: "User", isHalf: true, when: isMail },
    password: { label: "Password", kind: "password", isHalf: true, when: isMail },
    from: {
      label: "From",
      about: "from must",
      placeholder: "drover@example.com",
      isRequired: true,
      when: isMail,
    },
    to: {
      label: "To",
      about: "to must",
      hint: "Separate addresses with commas.",
      isRequired: true,
      when: isMail,
    },
  },
  command: ({ name, format, from, to }) =>
    "echo URL | " +
    docker(
      "drover notify add --url-file -",
      option("--type", format),
      format === "mail" && option("--from", from),
      format === "mail" && option("--to", addresses(to)),
      name || "NAME",
    ),
  async run({ name, format, url, token, chat, server, encryption, user, password, from, to }) {
    if (format === "mail") checkMailServer(server, encryption, user, password);
    const credentials = user && `${encodeURIComponent(user)}:${encodeURIComponent(password)}@`;
    const destination =
      format === "mail"
        ? {
            URL: `${mailSchemes[encryption]}://${credentials}${mailServer(server)}`,
            From: from.trim(),
            To: addresses(to),
          }
        : { URL: format === "telegram" ? telegramUrl(token, chat) : url.trim() };
    await post("/drover/notifications", { body: { Name: name, Format: format, ...destination } });
    return undefined;
  },
});

export function testNotifications(name?: string): Action {
  return action({
    label: "Send a test",
    permission: "admin",
    title: "Send a test notification",
    description: name
      ? `Every node sends the event “test” to ${name}.`
      : "Only this node sends the event “test”, to these targets and to its hooks. The test of a single target tries every node.",
    command: () => docker("drover notify test", name),
    run: () => post("/drover/notifications/test", { query: { name } }).then(() => undefined),
  });
}

const targetKinds = { s3: "S3", sftp: "SFTP", rest: "restic's REST server", directory: "Directory" };

function isKind(...kinds: string[]): Field["when"] {
  return ({ kind = "" }) => kinds.includes(kind);
}

export const addBackupTarget = action({
  label: "Add target",
  permission: "admin",
  title: "Add a backup target",
  description: "drover writes to the target and reads from it before it accepts it.",
  needsQuorum: true,
  fields: {
    name: { label: "Name", initial: "offsite", isRequired: true, isHalf: true },
    kind: { label: "Kind", options: Object.keys(targetKinds), optionNames: targetKinds, isHalf: true },
    endpoint: {
      label: "Endpoint",
      placeholder: "s3.eu-central-1.amazonaws.com",
      isRequired: true,
      isHalf: true,
      when: isKind("s3"),
    },
    bucket: { label: "Bucket", placeholder: "backups", isRequired: true, isHalf: true, when: isKind("s3") },
    keyId: { label: "Access key ID", isRequired: true, isHalf: true, when: isKind("s3") },
    secretKey: {
      label: "Secret access key",
      kind: "password",
      isRequired: true,
      isHalf: true,
      when: isKind("s3"),
    },
    url: {
      label: "URL",
      placeholder: "https://backup.example.com/drover",
      isRequired: true,
      when: isKind("rest"),
    },
    server: { label: "Server", placeholder: "backup.example.com:22", isRequired: true, when: isKind("sftp") },
    user: { label: "User", isHalf: true, when: isKind("sftp", "rest") },
    password: { label: "Password", kind: "password", isHalf: true, when: isKind("rest") },
    folder: {
      label: "Path on the server",
      placeholder: "/backups",
      isRequired: true,
      isHalf: true,
      when: isKind("sftp"),
    },
    privateKey: { label: "Private key", kind: "lines", isRequired: true, when: isKind("sftp") },
    hostKey: {
      label: "Host key",
      kind: "lines",
      hint: "As ssh-keyscan prints it.",
      isRequired: true,
      when: isKind("sftp"),
    },
    directory: {
      label: "Directory",
      placeholder: "/mnt/backups",
      hint: "Every node must have it mounted, and it must outlive the servers.",
      isRequired: true,
      when: isKind("directory"),
    },
    region: { label: "Region", isAdvanced: true, when: isKind("s3") },
    ca: { label: "Certificate of a private CA", kind: "lines", isAdvanced: true, when: isKind("s3", "rest") },
  },
  command(values) {
    const { Name, URL, Credentials, HostKey, CACert } = targetRequest(values);
    return docker(
      "drover backup target add",
      Credentials && "--credentials-stdin",
      option("--host-key", HostKey),
      CACert && ["--ca-cert", "ca.pem"],
      Name || "NAME",
      withoutCredentials(URL ?? "") || "URL",
    );
  },
  async run(values) {
    const body = targetRequest(values);
    const { RecoveryKey } = await post<AddedBackupTarget>("/drover/backup/targets", { body });
    if (!RecoveryKey) return undefined;
    return (
      <>
        <p>
          Keep this recovery key outside the cluster. If the cluster is lost, backups cannot be read without
          it.
        </p>
        <Command text={RecoveryKey} label="recovery key" />
      </>
    );
  },
});
