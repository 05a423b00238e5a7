using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Replicas;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster reassignments</c></summary>
internal sealed class ReassignmentsCommand : WatchableCommand
{
    private readonly Option<string?> _topic = new("--topic", "-t") { Description = "Show only this topic" };

    public ReassignmentsCommand()
        : base("reassignments", "Show the progress of reassignments", "until all have finished") =>
        Options.Add(_topic);

    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        string? topic = parsed.GetValue(_topic);
        ReassignmentDescription[] moves =
        [
            .. (await client.Admin.ListReassignmentsAsync(token)).Where(
                move => topic is null || move.Topic == topic),
        ];
        format.Print(ResultOf(moves.Length == 0 ? [] : await ProgressAsync(client, moves, token)));
        return moves.Length == 0;
    }

    private static async Task<IReadOnlyList<Progress>> ProgressAsync(
        BrokerClient client, ReassignmentDescription[] moves, CancellationToken token)
    {
        IReadOnlyList<TopicDescription> topics = await client.Admin.ListTopicsAsync(token);
        ReplicaSurvey survey = await client.Replicas.SurveyAsync(
            (await client.Admin.DescribeClusterAsync(token)).Brokers, [.. moves.Select(NameOf)], token);
        return
        [
            .. moves.Select(move => new Progress(
                move, Find(topics, move), survey.LeaderOf(NameOf(move)), survey.Of(NameOf(move)))),
        ];
    }

    private static TopicPartition NameOf(ReassignmentDescription move) => new(move.Topic, move.Partition);

    private static Result ResultOf(IReadOnlyList<Progress> moves)
    {
        return new(
            moves.Select(move => move.ForMachines()).ToJson(),
            moves.Count == 0 ? "no reassignments in progress" : new TextTable(
                ["PARTITION", "LEADER", "REPLICAS", "ADDING", "REMOVING", ""], moves.Select(move => move.Row())));
    }

    private static PartitionDescription? Find(
        IReadOnlyList<TopicDescription> topics, ReassignmentDescription move) => topics
            .FirstOrDefault(topic => topic.Name == move.Topic)?.Partitions
            .FirstOrDefault(partition => partition.Index == move.Partition);

    /// <summary>A move and, where they are known, the partition as it is now and what its replicas tell.</summary>
    private sealed record Progress(
        ReassignmentDescription Move,
        PartitionDescription? Partition,
        ReplicaDescription? Leading,
        IReadOnlyList<ReplicaDescription> Told)
    {
        private IReadOnlyList<BrokerId> Filling =>
            [.. Move.Adding.Where(replica => Partition?.InSync.Contains(replica) != true)];

        private IReadOnlyList<BrokerId> Dead =>
            [.. Move.Adding.Where(replica => Partition?.Offline.Contains(replica) == true)];

        // Of the one that is furthest behind; null where somebody does not tell.
        private long? EntriesLeft => Leading is not null && Filling.All(id => Told.Any(replica => replica.Broker == id))
            ? Told.Where(replica => Filling.Contains(replica.Broker))
                .Select(replica => Math.Max(0, Leading.CommitIndex.Value - replica.LastIndex.Value))
                .DefaultIfEmpty().Max()
            : null;

        private string State =>
            Dead.Count > 0 ? $"waiting for broker {List(Dead)}, which is down"
            : Filling.Count > 0 && EntriesLeft is { } left ? string.Create(
                CultureInfo.InvariantCulture, $"replicating to {List(Filling)}: {left} entries left")
            : Filling.Count > 0 ? $"fills {List(Filling)}"
            : "switching to the new replicas";

        public JsonObject ForMachines() => new()
        {
            ["topic"] = Move.Topic,
            ["partition"] = Move.Partition,
            ["leader"] = Partition?.Leader.Value,
            ["replicas"] = Move.Replicas.Select(id => id.Value).ToJson(),
            ["adding"] = Move.Adding.Select(id => id.Value).ToJson(),
            ["removing"] = Move.Removing.Select(id => id.Value).ToJson(),
            ["filling"] = Filling.Select(id => id.Value).ToJson(),
            ["entriesLeft"] = EntriesLeft,
            ["state"] = State,
        };

        public string[] Row() =>
        [
            string.Create(CultureInfo.InvariantCulture, $"{Move.Topic}/{Move.Partition}"),
            Partition is null || Partition.Leader == BrokerId.None ? "-" : Partition.Leader.ToString(),
            List(Move.Replicas),
            List(Move.Adding),
            List(Move.Removing),
            State,
        ];

        private static string List(IReadOnlyList<BrokerId> ids) => ids.Count == 0 ? "-" : string.Join(',', ids);
    }
}
