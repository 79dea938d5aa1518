// Requests to the Docker API and to drover's own routes.

import { environment, isRelayed, isSignedOut, session } from "./session";
import { createStore } from "./store";
import { keepWarnings } from "./warnings";

export class ApiError extends Error {
  /** `status` is 0 if there was no response. */
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** It is called after a request is refused, which can mean that the user's role or session has ended. */
export const onRefusal = createStore<(() => void) | undefined>(undefined);

export type Query = Record<string, string | number | boolean | object | undefined>;

export interface Options {
  query?: Query;
  /** Sent as JSON, unless it is a Blob. */
  body?: unknown;
  headers?: Record<string, string>;
  signal?: AbortSignal;
  /** The request changes nothing, and its caller shows the warnings of the response. */
  isPreview?: boolean;
}

/** A template tag that escapes each value as one segment of a path. */
export function path(parts: TemplateStringsArray, ...values: string[]): string {
  return String.raw({ raw: parts }, ...values.map(encodeURIComponent));
}

export function target(route: string, query: Query = {}): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    if (value === undefined || value === "") continue;
    search.set(key, typeof value === "object" ? JSON.stringify(value) : String(value));
  }
  const text = search.toString();
  return (route.startsWith("/drover/") ? "" : "/v1.41") + route + (text && `?${text}`);
}

async function errorOf(response: Response): Promise<ApiError> {
  const text = await response.text();
  try {
    return new ApiError(response.status, (JSON.parse(text) as { message: string }).message);
  } catch {
    return new ApiError(response.status, text || `The request failed with status ${response.status}.`);
  }
}

export async function send(method: string, route: string, options: Options = {}): Promise<Response> {
  const { query, body, headers, signal } = options;
  const isJson = body !== undefined && !(body instanceof Blob);
  const allHeaders = {
    "Drover-Session": session(),
    "Drover-Environment": environment.get(),
    ...(isJson && { "Content-Type": "application/json" }),
    ...headers,
  };
  let response: Response;
  try {
    response = await fetch(target(route, query), {
      method,
      signal,
      cache: "no-store",
      headers: Object.entries(allHeaders).filter(([, value]) => value !== ""),
      body: isJson ? JSON.stringify(body) : body,
    });
  } catch (error) {
    if (signal?.aborted) throw error;
    const remedy = isRelayed ? " Check that “docker drover ui” is still running." : "";
    throw new ApiError(0, `The server does not respond.${remedy}`);
  }
  // Docker responds with 304 if a container is in the requested state already.
  if (response.ok || response.status === 304) return response;
  const error = await errorOf(response);
  // A registry can be the cause of a 401 too.
  if (error.status === 401 && method === "GET") isSignedOut.set(true);
  else if (error.status === 401 || error.status === 403) onRefusal.get()?.();
  throw error;
}

async function json<T>(method: string, route: string, options?: Options): Promise<T> {
  const text = await (await send(method, route, options)).text();
  const response: unknown = text ? JSON.parse(text) : undefined;
  if (method !== "GET" && !options?.isPreview) keepWarnings(response);
  return response as T;
}

export function get<T>(route: string, options?: Options): Promise<T> {
  return json("GET", route, options);
}

export function post<T = undefined>(route: string, options?: Options): Promise<T> {
  return json("POST", route, options);
}

export async function remove(route: string, query?: Query): Promise<undefined> {
  await json("DELETE", route, { query });
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
