using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Moving;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Commands.Cluster;

/// <summary>
/// <c>broker cluster decommission</c>: marks a broker as one that is to leave, moves everything away from it, and ends
/// when nothing is left there. Ended before that, it may be begun again: it goes on from what it finds. The mark stays.
/// </summary>
internal sealed class DecommissionCommand : ClientCommand
{
    private const int MaxStalePlans = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Argument<int> _broker = new("broker") { Description = "The id of the broker to decommission" };

    private readonly Option<bool> _plan = new("--plan") { Description = "Print the plan and change nothing" };

    private readonly Watching _watch;

    private readonly Option<bool> _cancel = new("--cancel")
    {
        Description = "Cancel the decommission; moved replicas are not moved back",
    };

    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public DecommissionCommand()
        : base("decommission", "Move all replicas off a broker so that it can be removed")
    {
        Arguments.Add(_broker);
        Options.Add(_plan);
        _watch = AddWatch("With --plan, refresh every second until nothing is left to move. "
            + "Without --plan, progress is always printed");
        Options.Add(_cancel);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var leaving = new BrokerId(parsed.GetRequiredValue(_broker));
        OutputFormat format = parsed.GetValue(_format);
        if (parsed.GetValue(_cancel))
            await CancelAsync(client, leaving, format, token);
        else if (parsed.GetValue(_plan))
            await _watch.ShowAsync(ShowPlanAsync, parsed, token);
        else
            await DrainAsync(client, leaving, format, token);

        async Task<bool> ShowPlanAsync()
        {
            IReadOnlyList<ReplicaMove> moves = await PlanAsync(client, leaving, token);
            Print(moves, format);
            if (await client.Balancer.CountReplicasAsync(leaving, token) is { Hidden: > 0 } count)
                throw HiddenReplicas(leaving, count);
            return moves.Count == 0;
        }
    }

    private static async Task CancelAsync(
        BrokerClient client, BrokerId broker, OutputFormat format, CancellationToken token)
    {
        await client.Draining.SetAsync(broker, false, token);
        if (format == OutputFormat.Json)
            Console.WriteLine(Json.Line(new JsonObject { ["broker"] = broker.Value, ["draining"] = false }));
        else
            Console.WriteLine($"broker {broker} is no longer draining and accepts new replicas");
    }

    private static async Task DrainAsync(
        BrokerClient client, BrokerId leaving, OutputFormat format, CancellationToken token)
    {
        await client.Draining.SetAsync(leaving, true, token);

        // Moves may be refused or taken back meanwhile, so that the plan is made again until nothing is left.
        int left = await CountAsync(client, leaving, token);
        for (int told = -1, stale = 0; left > 0; left = await CountAsync(client, leaving, token))
        {
            try
            {
                foreach (ReplicaMove move in await PlanAsync(client, leaving, token))
                    await client.Balancer.MoveAsync(move, token);
                stale = 0;
            }
            catch (RequestException e) when (e.Code == ErrorCode.InvalidReplicationFactor && ++stale < MaxStalePlans)
            {
                // The plan was made from stale metadata, so the next round makes another.
            }

            if (told != left)
                Tell(leaving, told = left, format);
            await Task.Delay(Pause, token);
        }

        TellEnd(leaving, await VotesAsync(client, leaving, token), format);
    }

    private static async Task<bool> VotesAsync(BrokerClient client, BrokerId leaving, CancellationToken token) =>
        (await client.Quorum.DescribeAsync(token)).Voters.Any(voter => voter.Broker == leaving);

    private static async Task<IReadOnlyList<ReplicaMove>> PlanAsync(
        BrokerClient client, BrokerId leaving, CancellationToken token)
    {
        ClusterLayout layout = await ClusterLayout.ReadAsync(client, token);
        if (layout.Brokers.All(broker => broker.Id != leaving) && Count(layout.Topics, leaving) == 0
            && await CountAsync(client, leaving, token) == 0)
            throw new UsageException($"broker {leaving} is not running and has no replicas; check the id");
        try
        {
            return DrainPlan.Make(leaving, layout);
        }
        catch (NoRoomException full)
        {
            throw new UsageException(full.Message);
        }
    }

    // A topic listing can be stale, and omits the topics that the caller may not describe.
    private static async Task<int> CountAsync(BrokerClient client, BrokerId leaving, CancellationToken token) =>
        await client.Balancer.CountReplicasAsync(leaving, token) switch
        {
            null => Count(await client.Admin.ListTopicsAsync(token), leaving),
            { Hidden: > 0 } count when count.Hidden == count.Total => throw HiddenReplicas(leaving, count),
            { } count => count.Total,
        };

    private static RequestException HiddenReplicas(BrokerId leaving, ReplicaCount count) => new(
        ErrorCode.TopicAuthorizationFailed,
        $"broker {leaving} can't be emptied",
        $"it has {count.Hidden} replicas of topics that this user may not describe; allow Describe on all topics, "
        + "or wait for the balancer if it is enabled, and run the command again");

    private static int Count(IReadOnlyList<TopicDescription> topics, BrokerId leaving) => topics.Sum(
        topic => topic.Partitions.Count(partition => partition.Replicas.Contains(leaving)));

    private static void Print(IReadOnlyList<ReplicaMove> moves, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            Json.Print(moves.Select(move => new JsonObject
            {
                ["topic"] = move.Topic,
                ["partition"] = move.Partition,
                ["replicas"] = move.Replicas.Select(replica => replica.Value).ToJson(),
            }));
            return;
        }

        foreach (ReplicaMove move in moves)
            Console.WriteLine($"{move.Topic}/{move.Partition} would move to {string.Join(',', move.Replicas)}");
    }

    private static void Tell(BrokerId leaving, int left, OutputFormat format)
    {
        if (format == OutputFormat.Json)
            Console.WriteLine(Json.Line(new JsonObject { ["broker"] = leaving.Value, ["replicasLeft"] = left }));
        else
            Console.WriteLine($"broker {leaving} has {left} replicas left");
    }

    private static void TellEnd(BrokerId leaving, bool votes, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            Console.WriteLine(Json.Line(new JsonObject
            {
                ["broker"] = leaving.Value,
                ["replicasLeft"] = 0,
                ["votesOnMetadata"] = votes,
            }));
        }
        else if (votes)
            Console.WriteLine(
                $"broker {leaving} has no replicas left, but is a metadata voter: replace it before you shut it down "
                + $"(broker cluster voters replace {leaving} ID)");
        else
            Console.WriteLine($"broker {leaving} has no replicas left and can be shut down permanently");
    }
}
