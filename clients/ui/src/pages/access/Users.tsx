import type { ReactElement } from "react";
import { addAdmin, memberActions } from "../../actions/access/members";
import { newUser, userActions } from "../../actions/access/users";
import type { Member, User } from "../../api/drover";
import { useParameter } from "../../app/location";
import { stateColumn } from "../../components/List";
import { Page, PageTabs } from "../../components/Page";
import { Empty } from "../../components/states";
import { sentence } from "../../model/format";
import { grantsText, userState } from "../../model/roles";
import { AccessList, timeColumn, useAccessList } from "./lists";
import { memberColumns } from "./Members";

function UserList(): ReactElement {
  const titled = (text: string) => text && <span title={text}>{text}</span>;
  const rolesOf = (user: User) => (user.Admin ? "Admin" : sentence(grantsText(user.Roles)));
  return (
    <AccessList<User>
      label="Users"
      query={useAccessList("users")}
      columns={[
        { title: "Name", width: 150, grow: 1, value: (row) => row.Name },
        stateColumn(userState, 0),
        { title: "Roles", width: 180, grow: 2, value: rolesOf, render: (row) => titled(rolesOf(row)) },
        timeColumn("Last sign-in", (row) => row.SignedInAt),
        {
          title: "Groups",
          width: 160,
          grow: 2,
          value: (row) => row.Groups.join(", "),
          render: (row) => titled(row.Groups.join(", ")),
        },
      ]}
      actionsOf={userActions}
      empty={<Empty text="There are no users yet." action={newUser(true)} />}
    />
  );
}

function AdminList(): ReactElement {
  return (
    <AccessList
      label="Admins"
      query={useAccessList<Member>("members")}
      isShown={(row) => row.Role === "admin"}
      columns={memberColumns}
      actionsOf={memberActions}
      empty={
        <Empty text="Only the nodes' sockets and admin certificates have this role." action={addAdmin} />
      }
    />
  );
}

export default function Users(): ReactElement {
  const [view] = useParameter("view");
  return (
    <Page title="Users" filter="Filter" primary={view === "admins" ? addAdmin : newUser()}>
      <PageTabs parameter="view" tabs={{ Users: <UserList />, Admins: <AdminList /> }} />
    </Page>
  );
}
