using Broker.Cli.Setup;
using Broker.Cli.Setup.Exporting;
using Broker.Client;
using Broker.Protocol.Admin.Access;

namespace Broker.Cli.Commands.Cluster;

/// <summary>For the commands that decide from a listing of the topics, which ACLs filter.</summary>
internal static class HiddenTopics
{
    /// <summary>Prints a warning, and returns true, if the cluster has topics that the user may not describe.</summary>
    /// <param name="consequence">Completes "so".</param>
    public static async Task<bool> WarnAsync(BrokerClient client, string consequence, CancellationToken token)
    {
        Visibility? visibility = await ExportVisibility.DescribeAsync(client, SetupScope.Everything, token);
        if (visibility?.Hidden.HasFlag(ListedKinds.Topics) != true)
            return false;
        await Console.Error.WriteLineAsync(
            $"broker: warning: you may not describe some topics, so {consequence}; allow Describe on all topics");
        return true;
    }
}
