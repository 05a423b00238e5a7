using Broker.Replication;
using Broker.Server.Monitoring;
using Broker.Server.Network.Tunnels;
using Broker.Server.Routing;

namespace Broker.Server.Node;

/// <summary>What the HTTP adapter uses of a broker that serves clients.</summary>
internal sealed record NodeAccess(
    NodeServices Services, PeerMesh Mesh, ClientTunnels Tunnels, IRouter Router, ActivityReports Activity);
