import { useQuery } from "@tanstack/react-query";
import { Package } from "lucide-react";
import { useEffect, useRef, useState, type ReactElement } from "react";
import type { TemplateIcon, TemplateSummary } from "../../api/drover";
import { get, path } from "../../api/client";
import { isInlineImage } from "../../model/catalog";

/** Requests the icon only while it is on the screen. */
export function Icon({ template: { Catalog, Name, HasIcon } }: { template: TemplateSummary }): ReactElement {
  const frame = useRef<HTMLSpanElement>(null);
  const [isVisible, setVisible] = useState(false);
  useEffect(() => {
    if (!HasIcon || !frame.current) return;
    const observer = new IntersectionObserver((entries) =>
      setVisible(entries.at(-1)?.isIntersecting === true),
    );
    observer.observe(frame.current);
    return () => observer.disconnect();
  }, [HasIcon]);
  return (
    <span ref={frame} className="template-icon">
      {isVisible ? <Picture route={path`/drover/icons/${Catalog}/${Name}`} /> : <Package aria-hidden />}
    </span>
  );
}

function Picture({ route }: { route: string }): ReactElement {
  const { data } = useQuery({
    queryKey: ["icon", route],
    queryFn: ({ signal }) => get<TemplateIcon>(route, { signal }),
    staleTime: Infinity,
  });
  return data && isInlineImage(data.Icon) ? <img src={data.Icon} alt="" /> : <Package aria-hidden />;
}
