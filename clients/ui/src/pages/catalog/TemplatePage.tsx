import type { ReactElement } from "react";
import { may } from "../../api/identity";
import { Body, Page } from "../../components/Page";
import { Loaded } from "../../components/states";
import { templateId, titleOf } from "../../model/catalog";
import { About, AppForm, useTemplate } from "./AppForm";
import { Icon } from "./Icon";

export default function TemplatePage({ id }: { id: string }): ReactElement {
  const [Catalog = "", Name = ""] = id.split("/");
  const query = useTemplate({ Catalog, Name });
  return (
    <Page title={query.data ? titleOf(query.data) : Name}>
      <Loaded query={query}>
        {(template) => (
          <Body>
            <div className="template">
              <Icon template={template} />
              <div>
                <span>{template.Description}</span>
                <small>{[templateId(template), template.Category].filter(Boolean).join(" · ")}</small>
              </div>
            </div>
            {may("deploy") ? <AppForm template={template} /> : <About template={template} />}
          </Body>
        )}
      </Loaded>
    </Page>
  );
}
