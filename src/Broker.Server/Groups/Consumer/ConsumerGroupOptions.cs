using System.Globalization;
using Broker.Metadata;
using Broker.Server.Groups.Moving;

namespace Broker.Server.Groups.Consumer;

/// <summary>What the broker says to members of the newer group protocol (KIP-848).</summary>
public sealed record ConsumerGroupOptions
{
    /// <summary>After so long without a heartbeat a member is taken for dead.</summary>
    public required TimeSpan SessionTimeout { get; init; }

    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>Members of one group.</summary>
    public required int MaxSize { get; init; }

    /// <summary>Ways to share out the work that members may ask for; the first is taken if none does.</summary>
    public required IReadOnlyList<string> Assignors { get; init; }

    /// <summary>Of groups that have members; an empty one speaks whatever its next member speaks.</summary>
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
