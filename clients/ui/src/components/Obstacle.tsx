import { createContext, useContext, useLayoutEffect } from "react";

export const ObstacleContext = createContext<((reason: string | undefined) => void) | undefined>(undefined);

/** In a dialog's preview, it disables the dialog's button for as long as there is a reason. */
export function Obstacle({ reason }: { reason: string | undefined }): null {
  const report = useContext(ObstacleContext);
  useLayoutEffect(() => {
    report?.(reason);
    return () => report?.(undefined);
  }, [report, reason]);
  return null;
}
