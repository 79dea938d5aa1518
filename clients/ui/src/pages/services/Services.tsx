import type { ReactElement } from "react";
import { imageOf, newService } from "../../actions/services";
import { useServices } from "../../api/queries";
import type { Service } from "../../api/types";
import { List, logsKey } from "../../components/List";
import { Page } from "../../components/Page";
import { Empty, Loaded } from "../../components/states";
import type { Searchable } from "../../model/filter";
import { labelLines } from "../../model/input";
import { serviceState, stackLabel } from "../../model/states";
import { serviceColumns, serviceName } from "./columns";

function searchable(service: Service): Searchable {
  return {
    text: `${service.Spec.Name} ${imageOf(service.Spec)}`,
    fields: {
      stack: () => [service.Spec.Labels?.[stackLabel]],
      state: () => [serviceState(service).text],
      label: () => labelLines(service.Spec.Labels),
    },
  };
}

export function Services(): ReactElement {
  return (
    <Page title="Services" filter="Filter, or stack: state: label:" primary={newService}>
      <Loaded query={useServices()}>
        {(rows) => (
          <List
            label="Services"
            rows={rows}
            columns={serviceColumns}
            idOf={serviceName}
            searchable={searchable}
            keys={logsKey(serviceName)}
            empty={
              <Empty
                text="There are no services yet."
                action={newService}
                command="docker service create --name web --replicas 3 nginx"
              />
            }
          />
        )}
      </Loaded>
    </Page>
  );
}
