using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Voters;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary>The voters and observers of the metadata quorum.</summary>
internal static class VoterTable
{
    public static async Task<Result> DescribeAsync(BrokerClient client, CancellationToken token)
    {
        QuorumDescription quorum = await client.Quorum.DescribeAsync(token);
        JsonObject json = new()
        {
            ["leader"] = quorum.Leader == BrokerId.None ? (int?)null : quorum.Leader.Value,
            ["epoch"] = quorum.Epoch.Value,
            ["highWatermark"] = quorum.HighWatermark,
            ["voters"] = quorum.Voters.Select(ForMachines).ToJson(),
            ["observers"] = quorum.Observers.Select(ForMachines).ToJson(),
        };
        return new(json, new TextTable(
            ["BROKER", "ROLE", "LOG END", ""],
            quorum.Voters.Select(voter => Row(voter, "voter", quorum))
                .Concat(quorum.Observers.Select(observer => Row(observer, "observer", quorum)))));
    }

    private static JsonObject ForMachines(QuorumReplica replica) => new()
    {
        ["id"] = replica.Broker.Value,
        ["logEnd"] = replica.LogEnd < 0 ? (long?)null : replica.LogEnd,
    };

    private static string[] Row(QuorumReplica replica, string part, QuorumDescription quorum) =>
    [
        replica.Broker.ToString(),
        part,
        replica.LogEnd < 0 ? "-" : replica.LogEnd.ToString(CultureInfo.InvariantCulture),
        replica.LogEnd < 0 ? "not responding, or unable to vote"
            : replica.Broker == quorum.Leader ? "leader"
            : "",
    ];
}
