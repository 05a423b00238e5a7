using Broker.Server.Routing;

namespace Broker.Server.Node;

/// <summary>The list of all admin operations. One that is not listed here is not served.</summary>
internal static class AdminTable
{
    public static void Start(NodeServices services, Router router, NodeWork work)
    {
        services.Admin.Open();
    }
}
