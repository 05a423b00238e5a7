using Broker.Client;
using Broker.Protocol.Admin.Access;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Exporting;

namespace Broker.Cli.Commands.Cluster;

/// <summary>For the commands that decide from a listing of the topics, which ACLs filter.</summary>
internal static class HiddenTopics
{
    /// <summary>Returns the problem if the cluster may have topics that the user may not describe.</summary>
    /// <param name="consequence">Completes "so".</param>
    public static async Task<string?> FindAsync(BrokerClient client, string consequence, CancellationToken token)
    {
        Visibility? visibility = await ExportVisibility.DescribeAsync(client, SetupScope.Everything, token);
        return visibility?.Hidden.HasFlag(ListedKinds.Topics) == true
            ? $"you may not describe some topics, so {consequence}; allow Describe on all topics"
            : null;
    }
}
