#pragma once

// Ends TCP connections whose server can no longer end them. A client that waits for a response
// sends nothing, so it would otherwise wait until its own timeout. The calls block.

#include "ingress/ports/mesh_ports.h"

namespace ingress {

// Aborts the socket of a process of this host. Does nothing if the socket is gone, or if the
// kernel was built without CONFIG_INET_DIAG_DESTROY.
void abortSocket(const MeshTarget& client, const MeshTarget& server);

// Sends the client a segment outside its window, from `server`, an address of this host. The
// client must acknowledge it (RFC 9293, section 3.10.7.4), and the kernel responds to that with a
// reset that has the right sequence number. The connection's conntrack entry must be gone.
void provokeReset(const MeshTarget& client, const MeshTarget& server);

}  // namespace ingress
