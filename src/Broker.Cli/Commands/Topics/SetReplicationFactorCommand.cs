using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Replicas;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic set-replication-factor</c>. If it is interrupted, running it again continues.</summary>
internal sealed class SetReplicationFactorCommand : ResultCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();
    private readonly Argument<int> _factor = new("factor") { Description = "The number of replicas per partition" };
    private readonly Option<bool> _plan = new("--plan", "--dry-run") { Description = "Only print the plan" };

    private readonly Option<bool> _noWait = new("--no-wait")
    {
        Description = "Exit once the reassignments have started; `cluster reassignments` shows their progress",
    };

    public SetReplicationFactorCommand()
        : base("set-replication-factor", "Add or remove replicas of all partitions of a topic")
    {
        Arguments.Add(_topic);
        Arguments.Add(_factor);
        Options.AddAll(_plan, _noWait);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (string name, int factor) = (parsed.GetRequiredValue(_topic), parsed.GetRequiredValue(_factor));
        if (factor < 1)
            throw new UsageException($"replication factor {factor}: must be at least 1");

        bool isPlan = parsed.GetValue(_plan);
        (IReadOnlyList<ReplicaChange> moves, string? refusal) = await SetAsync(client, name, factor, isPlan, token);
        if (refusal is not null)
            Console.Error.WriteLine($"warning: the cluster would refuse this plan. {refusal}");
        if (factor == 2)
            Console.Error.WriteLine("warning: with two replicas, writes fail while either broker is stopped");
        bool waits = !isPlan && !parsed.GetValue(_noWait);
        string verb = isPlan ? "would be" : "is being";
        parsed.PrintResult(null,
            [.. moves.Select(move => $"{name}/{move.Partition} {verb} reassigned to {string.Join(',', move.To)}")]);

        Action<string> progress = Console.Error.WriteLine;
        if (waits && await ReassignmentWait.ForFactorAsync(client, name, factor, progress, token) is { } failure)
            throw new IOException(failure);
        return new(
            ToJson(name, factor, moves),
            waits ? $"topic '{name}' has replication factor {factor}"
            : moves.Count == 0 ? "no partition needs another reassignment"
            : null);
    }

    private static async Task<ReplicationChange> SetAsync(
        BrokerClient client, string name, int factor, bool isPlan, CancellationToken token)
    {
        try
        {
            return await client.Balancer.SetReplicationFactorAsync(name, factor, isPlan, token);
        }
        catch (RequestException e)
            when (e.Code is ErrorCode.InvalidReplicationFactor or ErrorCode.ReassignmentInProgress)
        {
            throw new UsageException(e.Message);
        }
    }

    private static JsonObject ToJson(string name, int factor, IReadOnlyList<ReplicaChange> moves) => new()
    {
        ["topic"] = name,
        ["replicationFactor"] = factor,
        ["moves"] = moves.Select(move => new JsonObject
        {
            ["partition"] = move.Partition,
            ["replicas"] = move.To.ToJson(),
        }).ToJson(),
    };
}
