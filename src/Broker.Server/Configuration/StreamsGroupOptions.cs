using System.Globalization;
using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>The broker's defaults and limits for streams groups (KIP-1071).</summary>
internal sealed record StreamsGroupOptions
{
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    public TimeSpan InitialRebalanceDelay { get; init; } = TimeSpan.FromSeconds(3);

    public int MaxSize { get; init; } = int.MaxValue;

    public int StandbyReplicas { get; init; }

    public int MaxStandbyReplicas { get; init; } = 2;

    /// <summary>These options, overridden by the configs that are set on the group.</summary>
    public StreamsGroupOptions For(string group, ClusterImage image)
    {
        IReadOnlyDictionary<string, string> configs = image.ConfigsOfGroup(group);
        return configs.Count == 0 ? this : this with
        {
            SessionTimeout = Time(GroupConfigTable.StreamsSessionTimeoutMs) ?? SessionTimeout,
            HeartbeatInterval = Time(GroupConfigTable.StreamsHeartbeatIntervalMs) ?? HeartbeatInterval,
            InitialRebalanceDelay = Time(GroupConfigTable.StreamsInitialRebalanceDelayMs) ?? InitialRebalanceDelay,
            StandbyReplicas =
                Math.Min(Number(GroupConfigTable.StreamsStandbyReplicas) ?? StandbyReplicas, MaxStandbyReplicas),
        };

        TimeSpan? Time(string name) => Number(name) is { } number ? TimeSpan.FromMilliseconds(number) : null;

        int? Number(string name) =>
            configs.TryGetValue(name, out string? text) ? int.Parse(text, CultureInfo.InvariantCulture) : null;
    }

    /// <summary>Null unless a change to a group's configs exceeds this broker's limits.</summary>
    public string? Check(IEnumerable<ConfigChange> changes) => changes.Any(change =>
        change is { Name: GroupConfigTable.StreamsStandbyReplicas, Operation: ConfigOperation.Set }
        && long.TryParse(change.Value, CultureInfo.InvariantCulture, out long number) && number > MaxStandbyReplicas)
            ? $"Group config '{GroupConfigTable.StreamsStandbyReplicas}' must be at most {MaxStandbyReplicas} "
                + "(group.streams.max.standby.replicas)."
            : null;
}
