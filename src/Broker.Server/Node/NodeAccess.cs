using Broker.Replication;
using Broker.Server.Monitoring;
using Broker.Server.Network.Tunnels;
using Broker.Server.Routing;

namespace Broker.Server.Node;

/// <summary>The components of a running broker that the HTTP API uses.</summary>
internal sealed record NodeAccess(
    NodeServices Services, PeerMesh Mesh, ClientTunnels Tunnels, IRouter Router, ActivityReports Activity,
    NodeAdmin Admin);
