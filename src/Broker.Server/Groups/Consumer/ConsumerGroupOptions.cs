using System.Globalization;
using Broker.Metadata;
using Broker.Server.Groups.Moving;

namespace Broker.Server.Groups.Consumer;

/// <summary>The broker's settings for consumer protocol groups (KIP-848).</summary>
public sealed record ConsumerGroupOptions
{
    /// <summary>A member that sends no heartbeat for this long is removed.</summary>
    public required TimeSpan SessionTimeout { get; init; }

    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>The maximum number of members in a group.</summary>
    public required int MaxSize { get; init; }

    /// <summary>The assignors that members may select. The first is the default.</summary>
    public required IReadOnlyList<string> Assignors { get; init; }

    /// <summary>Applies to groups with members. An empty group takes the protocol of its next member.</summary>
    public required MigrationPolicy Migration { get; init; }

    public bool CanUpgrade => Migration is MigrationPolicy.Bidirectional or MigrationPolicy.Upgrade;

    public bool CanDowngrade => Migration is MigrationPolicy.Bidirectional or MigrationPolicy.Downgrade;

    /// <summary>These options, overridden by the configs that are set on the group.</summary>
    internal ConsumerGroupOptions For(string group, ClusterImage image)
    {
        IReadOnlyDictionary<string, string> configs = image.ConfigsOfGroup(group);
        return configs.Count == 0 ? this : this with
        {
            SessionTimeout = Time(GroupConfigTable.ConsumerSessionTimeoutMs) ?? SessionTimeout,
            HeartbeatInterval = Time(GroupConfigTable.ConsumerHeartbeatIntervalMs) ?? HeartbeatInterval,
        };

        TimeSpan? Time(string name) => configs.TryGetValue(name, out string? text)
            ? TimeSpan.FromMilliseconds(long.Parse(text, CultureInfo.InvariantCulture))
            : null;
    }
}
