using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Moving;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster decommission</c>: drains a broker, and prints progress until it is empty.</summary>
internal sealed class DecommissionCommand : ClientCommand
{
    private readonly Argument<int> _broker = new("broker") { Description = "The id of the broker to decommission" };

    private readonly Option<bool> _plan =
        new("--plan", "--dry-run") { Description = "Print the plan and change nothing" };

    private readonly Watching _watch;

    private readonly Option<bool> _cancel = new("--cancel")
    {
        Description = "Cancel the decommission; moved replicas are not moved back",
    };

    public DecommissionCommand()
        : base("decommission", "Move all replicas off a broker so that it can be removed")
    {
        Arguments.Add(_broker);
        Options.Add(_plan);
        _watch = AddWatch("With --plan, refresh every second until nothing is left to move. "
            + "Without --plan, progress is always printed");
        Options.Add(_cancel);
        Options.Add(CommonOptions.Format());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var leaving = new BrokerId(parsed.GetRequiredValue(_broker));
        OutputFormat format = parsed.GetFormat();
        try
        {
            if (parsed.GetValue(_cancel))
                await CancelAsync(client, leaving, format, token);
            else if (parsed.GetValue(_plan))
                await _watch.ShowAsync(ShowPlanAsync, parsed, token);
            else
                await DrainAsync(client, leaving, format, token);
        }
        catch (Exception e) when (e is NoRoomException or RequestException { Code: ErrorCode.BrokerIdNotRegistered })
        {
            throw new UsageException(e.Message);
        }

        async Task<bool> ShowPlanAsync()
        {
            DrainPreview plan = await client.Draining.PreviewAsync(leaving, token);
            Print(plan.Moves, format);
            if (plan.HiddenMoves > 0)
                Console.Error.WriteLine(
                    $"{CountText.Of(plan.HiddenMoves, "replica")} of topics that you may not describe would move");
            return plan is { Moves: [], HiddenMoves: 0 };
        }
    }

    private static async Task CancelAsync(
        BrokerClient client, BrokerId broker, OutputFormat format, CancellationToken token)
    {
        await client.Draining.CancelAsync(broker, token);
        format.Print(new(
            new JsonObject { ["broker"] = broker.Value, ["draining"] = false },
            $"broker {broker} is no longer draining and accepts new replicas")
        { IsLine = true });
    }

    private static async Task DrainAsync(
        BrokerClient client, BrokerId leaving, OutputFormat format, CancellationToken token)
    {
        int printed = -1;
        await client.Draining.DrainAsync(leaving, PrintChange, token);
        PrintEnd(leaving, await VotesAsync(client, leaving, token), format);

        void PrintChange(int left)
        {
            if (left != printed)
                PrintProgress(leaving, printed = left, format);
        }
    }

    private static async Task<bool> VotesAsync(BrokerClient client, BrokerId leaving, CancellationToken token) =>
        (await client.Quorum.DescribeAsync(token)).Voters.Any(voter => voter.Broker == leaving);

    private static void Print(IReadOnlyList<ReplicaMove> moves, OutputFormat format)
    {
        JsonArray json = moves.Select(move => new JsonObject
        {
            ["topic"] = move.Topic,
            ["partition"] = move.Partition,
            ["replicas"] = move.Replicas.Select(replica => replica.Value).ToJson(),
        }).ToJson();
        format.Print(new(json,
        [
            .. moves.Select(move => $"{move.Topic}/{move.Partition} would move to {string.Join(',', move.Replicas)}"),
        ]));
    }

    private static void PrintProgress(BrokerId leaving, int left, OutputFormat format)
    {
        format.Print(new(
            new JsonObject { ["broker"] = leaving.Value, ["replicasLeft"] = left },
            $"broker {leaving} has {CountText.Of(left, "replica")} left")
        { IsLine = true });
    }

    private static void PrintEnd(BrokerId leaving, bool votes, OutputFormat format)
    {
        JsonObject json = new()
        {
            ["broker"] = leaving.Value,
            ["replicasLeft"] = 0,
            ["votesOnMetadata"] = votes,
        };
        format.Print(new(
            json,
            votes
                ? $"broker {leaving} has no replicas left, but is a metadata voter: replace it before you shut it down "
                    + $"(broker cluster voters replace {leaving} ID)"
                : $"broker {leaving} has no replicas left and can be shut down permanently")
        { IsLine = true });
    }
}
