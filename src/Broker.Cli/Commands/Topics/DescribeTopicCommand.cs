using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Topics;

/// <summary><c>broker topic describe</c></summary>
internal sealed class DescribeTopicCommand : ResultCommand
{
    private readonly Argument<string> _topic = CommonOptions.Topic();

    public DescribeTopicCommand()
        : base("describe", "Show a topic's configs, leaders, replicas, offsets and sizes")
    {
        Arguments.Add(_topic);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string name = parsed.GetRequiredValue(_topic);
        TopicDescription topic = await client.Admin.DescribeTopicAsync(name, token);
        IReadOnlyDictionary<string, string?> configs = await client.Admin.DescribeTopicConfigsAsync(name, token);
        bool isTiered = bool.TryParse(configs.GetValueOrDefault("remote.storage.enable"), out bool isOn) && isOn;
        PartitionLog[] logs = await PartitionLog.DescribeAsync(client, topic, isTiered, token);
        JsonObject json = new()
        {
            ["name"] = topic.Name,
            ["id"] = topic.Id.ToString(),
            ["configs"] = configs.ToJson(),
            ["partitions"] = topic.Partitions.Zip(logs, ForMachines).ToJson(),
        };
        string settings = string.Join(", ", configs.Select(config => $"{config.Key}={config.Value}"));
        string[] tiers = isTiered ? ["LOCAL START", "LAST TIERED"] : [];
        return new(
            json,
            $"topic {topic.Name}  id {topic.Id}",
            $"configs  {(configs.Count == 0 ? "(defaults)" : settings)}",
            new TextTable(
                ["PARTITION", "LEADER", "EPOCH", "REPLICAS", "IN SYNC", "OFFLINE", "START", "END", "SIZE", .. tiers],
                topic.Partitions.Zip(logs, (partition, log) => Row(partition, log, isTiered))));
    }

    private static JsonObject ForMachines(PartitionDescription partition, PartitionLog log) => new()
    {
        ["index"] = partition.Index,
        ["leader"] = partition.Leader.Value,
        ["leaderEpoch"] = partition.LeaderEpoch.Value,
        ["replicas"] = partition.Replicas.Select(replica => replica.Value).ToJson(),
        ["inSync"] = partition.InSync.Select(replica => replica.Value).ToJson(),
        ["offline"] = partition.Offline.Select(replica => replica.Value).ToJson(),
        ["logStart"] = log.Start,
        ["logEnd"] = log.End,
        ["sizeBytes"] = log.Bytes,
        ["localStart"] = log.Tiers?.EarliestLocal.Value,
        ["lastTiered"] = log.Tiers?.LatestTiered?.Value,
        ["pendingUpload"] = log.Tiers?.EarliestPendingUpload?.Value,
    };

    private static string[] Row(PartitionDescription partition, PartitionLog log, bool isTiered) =>
    [
        partition.Index.ToString(CultureInfo.InvariantCulture),
        partition.Leader == BrokerId.None ? "none" : partition.Leader.ToString(),
        partition.LeaderEpoch.ToString(),
        string.Join(',', partition.Replicas),
        string.Join(',', partition.InSync),
        partition.Offline.Count == 0 ? "-" : string.Join(',', partition.Offline),
        log.Start?.ToString(CultureInfo.InvariantCulture) ?? "-",
        log.End?.ToString(CultureInfo.InvariantCulture) ?? "-",
        log.Bytes is { } bytes ? ByteText.Of(bytes) : "-",
        .. isTiered ? TierCells(log) : [],
    ];

    private static string[] TierCells(PartitionLog log) =>
        [log.Tiers?.EarliestLocal.ToString() ?? "-", log.Tiers?.LatestTiered?.ToString() ?? "-"];
}
