using Broker.Model;

namespace Broker.Chaos.Harness.Operators;

/// <summary>The operator's resources, with every change that was committed before the view was read.</summary>
internal sealed record ClusterView(TopicView[] Topics, Dictionary<string, Dictionary<string, string?>> GroupConfigs)
{
    public const string DeadLetterConfig = "errors.deadletterqueue.topic.name";

    /// <summary>All committed records, if the view was audited.</summary>
    public StoredMessage[] Records { get; init; } = [];

    /// <summary>The offsets of the consumer group, if the view was audited.</summary>
    public Dictionary<TopicPartition, long> Committed { get; init; } = [];

    public TopicView? this[string? name] => Array.Find(Topics, topic => topic.Name == name);

    public string? DeadLettersOf(string group) =>
        GroupConfigs.GetValueOrDefault(group)?.GetValueOrDefault(DeadLetterConfig) is [_, ..] name ? name : null;

    public IEnumerable<StoredMessage> In(string? topic) => Records.Where(record => record.At.Topic == topic);

    public override string ToString() => string.Join(", ", Topics.Select(topic =>
        topic.IsQueue ? $"queue {topic.Name} -> {DeadLettersOf(topic.Name)}" : $"topic {topic.Name}"));
}

/// <param name="Leaders">By partition.</param>
internal sealed record TopicView(string Name, TopicId Id, BrokerId[] Leaders, Dictionary<string, string?> Configs)
{
    public const string ValidationConfig = "broker.value.schema.validation";
    public const string LengthConfig = "broker.backlog.max.records";

    public int Partitions => Leaders.Length;

    public bool IsQueue => Configs.GetValueOrDefault("broker.queue") == "true";

    /// <summary>Whether the share group of its name receives from it.</summary>
    public bool HasJobs => IsQueue || Name.EndsWith(".dlq", StringComparison.Ordinal);

    public bool HasLengthLimit => Configs.GetValueOrDefault(LengthConfig) is not (null or "-1");

    public bool IsValidated => Configs.GetValueOrDefault(ValidationConfig) == "payload";
}

/// <param name="FailedIn">For a dead letter, its group.</param>
internal sealed record StoredMessage(int Id, TopicPartition At, long Offset, string? FailedIn)
{
    /// <summary>False if its queue or a redrive has passed it. It then does not count as readable.</summary>
    public bool IsLive { get; init; } = true;
}
